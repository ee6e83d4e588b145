#include "recovery/disk/volume_directory.hpp"

#include <array>
#include <utility>

namespace weft {
namespace {

result<void> volume_readable(const volume_link& link) {
    if (link.open) return {};
    return fail(errc::closed, link.place + ": the store of the areas is closed");
}

result<void> volume_writable(const volume_link& link) {
    if (!link.open) return volume_readable(link);
    if (const auto& broken = link.files->log().broken()) return fail(*broken);
    return {};
}

void sync_volume_later(volume_link& link, std::function<void(result<void>)> done) {
    if (link.open) return link.store.sync_later(std::move(done));
    if (link.abandoned) return;
    link.event_loop.post(
        [done = std::move(done), closed = volume_readable(link)] { done(closed); });
}

class open_volume_file final : public file {
public:
    open_volume_file(std::shared_ptr<volume_link> link, volume_file& what)
        : link_(std::move(link)), what_(what) {
        ++what_.handles;
    }
    ~open_volume_file() override {
        if (link_->open) link_->files->release(what_);
    }
    open_volume_file(const open_volume_file&) = delete;
    open_volume_file& operator=(const open_volume_file&) = delete;

    result<void> append(byte_view data) override { return append_all(std::array{data}); }

    result<void> append_all(std::span<const byte_view> parts) override {
        auto good = volume_writable(*link_);
        if (good) link_->files->write(what_, what_.size(), parts);
        return good;
    }

    result<void> overwrite(std::uint64_t offset, byte_view data) override {
        if (auto good = volume_writable(*link_); !good) return good;
        if (offset > what_.size() || data.size() > what_.size() - offset)
            return fail(errc::invalid_argument,
                        link_->place + ": " + what_.name + ": overwrite beyond the end");
        link_->files->write(what_, offset, std::array{data});
        return {};
    }

    result<bytes> read(std::uint64_t offset, std::size_t size) override {
        return read_into({}, offset, size);
    }

    result<bytes> read_into(bytes out, std::uint64_t offset, std::size_t size) override {
        if (auto good = volume_readable(*link_); !good) return fail(good.error());
        if (auto got = link_->files->read(what_, offset, size, out); !got) return fail(got.error());
        return out;
    }

    result<std::uint64_t> size() override {
        if (auto good = volume_readable(*link_); !good) return fail(good.error());
        return what_.size();
    }

    // The files of a volume have no times. The volume itself knows whether it was copied.
    result<file_stat> facts() override {
        if (auto good = volume_readable(*link_); !good) return fail(good.error());
        return file_stat{.inode = what_.number};
    }

    result<void> truncate(std::uint64_t size) override {
        auto good = volume_writable(*link_);
        if (good) link_->files->truncate(what_, size);
        return good;
    }

    result<void> sync() override {
        constexpr std::uint64_t large_bytes = 4U << 20U;
        auto good = volume_writable(*link_);
        return good && link_->blocks_loop && what_.size() >= large_bytes ? link_->store.sync_now()
                                                                         : good;
    }
    void sync_later(std::function<void(result<void>)> done) override {
        sync_volume_later(*link_, std::move(done));
    }

private:
    std::shared_ptr<volume_link> link_;
    volume_file& what_; // valid while the link is open
};

class volume_directory final : public disk {
public:
    volume_directory(std::shared_ptr<volume_link> link, std::string name)
        : link_(std::move(link)), name_(std::move(name)) {}

    result<std::unique_ptr<directory_lock>> lock() override {
        if (auto good = volume_readable(*link_); !good) return fail(good.error());
        return std::make_unique<directory_lock>();
    }

    result<directory_facts> facts() override {
        if (auto good = volume_readable(*link_); !good) return fail(good.error());
        if (!link_->facts) link_->facts = link_->real.facts();
        return link_->facts;
    }

    result<std::vector<std::string>> list() override {
        if (auto good = volume_readable(*link_); !good) return fail(good.error());
        std::vector<std::string> out;
        for (const volume_file* each : link_->files->index().files_of(name_))
            out.push_back(each->name);
        return out;
    }

    result<std::unique_ptr<file>> create(std::string_view name) override {
        if (auto good = volume_writable(*link_); !good) return fail(good.error());
        if (auto good = check_name(name); !good) return fail(good.error());
        if (link_->files->index().find(name_, name) != nullptr)
            return fail(errc::io_failed, path(name) + ": exists");
        return std::make_unique<open_volume_file>(link_, link_->files->create(name_, name));
    }

    result<std::unique_ptr<file>> open(std::string_view name) override {
        auto found = find(name);
        if (!found) return fail(found.error());
        return std::make_unique<open_volume_file>(link_, **found);
    }

    result<void> rename(std::string_view from, std::string_view to) override {
        if (auto good = volume_writable(*link_); !good) return good;
        if (auto good = check_name(to); !good) return good;
        auto found = find(from);
        if (!found) return fail(found.error());
        link_->files->rename(**found, to);
        return {};
    }

    result<void> remove(std::string_view name) override {
        if (auto good = volume_writable(*link_); !good) return good;
        auto found = find(name);
        if (!found) return fail(found.error());
        link_->files->remove(**found);
        return {};
    }

    result<void> sync_directory() override { return volume_writable(*link_); }
    void sync_directory_later(std::function<void(result<void>)> done) override {
        sync_volume_later(*link_, std::move(done));
    }
    disk_space space() override { return link_->open ? link_->real.space() : disk_space{}; }
    std::string place() const override { return link_->place + " (area '" + name_ + "')"; }

private:
    [[nodiscard]] std::string path(std::string_view name) const {
        return place() + "/" + std::string(name);
    }

    [[nodiscard]] result<void> check_name(std::string_view name) const {
        if (!name.empty() && name != "." && name != ".." &&
            name.find('/') == std::string_view::npos)
            return {};
        return fail(errc::invalid_argument,
                    place() + ": '" + std::string(name) + "' is not a plain file name");
    }

    [[nodiscard]] result<volume_file*> find(std::string_view name) const {
        if (auto good = volume_readable(*link_); !good) return fail(good.error());
        if (auto good = check_name(name); !good) return fail(good.error());
        if (volume_file* found = link_->files->index().find(name_, name)) return found;
        return fail(errc::not_found, path(name) + ": no such file");
    }

    std::shared_ptr<volume_link> link_;
    std::string name_;
};

} // namespace

std::unique_ptr<disk> make_volume_directory(std::shared_ptr<volume_link> link, std::string name) {
    return std::make_unique<volume_directory>(std::move(link), std::move(name));
}

} // namespace weft
