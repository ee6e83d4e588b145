#include "replica/areas/deferred_directory.hpp"

#include <algorithm>

namespace weft {

class deferred_files::kept_file final : public file {
public:
    kept_file(std::shared_ptr<deferred_files> of, std::shared_ptr<content> what)
        : of_(std::move(of)), what_(std::move(what)) {}

    result<void> append(byte_view data) override { return append_all(std::array{data}); }
    result<void> append_all(std::span<const byte_view> parts) override {
        if (auto good = of_->before_write(what_->name); !good) return good;
        if (what_->real) return what_->real->append_all(parts);
        for (byte_view one : parts) what_->data.insert(what_->data.end(), one.begin(), one.end());
        return {};
    }
    result<void> overwrite(std::uint64_t offset, byte_view data) override {
        if (auto good = of_->before_write(what_->name); !good) return good;
        if (what_->real) return what_->real->overwrite(offset, data);
        if (offset + data.size() > what_->data.size())
            return fail(errc::invalid_argument, what_->name + ": overwrite beyond the end");
        std::ranges::copy(data, what_->data.data() + offset);
        return {};
    }
    result<void> truncate(std::uint64_t size) override {
        if (what_->real) return what_->real->truncate(size);
        what_->data.resize(size);
        return {};
    }
    result<bytes> read(std::uint64_t offset, std::size_t size) override {
        if (what_->real) return what_->real->read(offset, size);
        byte_view rest = byte_view(what_->data).subspan(std::min(offset, what_->data.size()));
        rest = rest.first(std::min(size, rest.size()));
        return bytes(rest.begin(), rest.end());
    }
    result<std::uint64_t> size() override {
        return what_->real ? what_->real->size() : what_->data.size();
    }
    result<file_stat> facts() override { return what_->real ? what_->real->facts() : file_stat{}; }
    result<void> sync() override { return of_->real_->sync_directory(); }
    void sync_later(std::function<void(result<void>)> done) override {
        of_->real_->sync_directory_later(std::move(done)); // a store syncs everything at once
    }

private:
    std::shared_ptr<deferred_files> of_;
    std::shared_ptr<content> what_;
};

class deferred_files::kept_directory final : public disk {
public:
    explicit kept_directory(std::shared_ptr<deferred_files> of)
        : of_(std::move(of)), real_(*of_->real_) {}

    result<std::vector<std::string>> list() override {
        if (of_->is_stored_) return real_.list();
        std::vector<std::string> out;
        for (const auto& [name, one] : of_->files_) out.push_back(name);
        return out;
    }
    result<std::unique_ptr<file>> create(std::string_view name) override {
        if (auto good = of_->before_write(name); !good) return fail(good.error());
        if (of_->is_stored_) return real_.create(name);
        auto fresh = std::make_shared<content>(content{std::string(name)});
        if (!of_->files_.emplace(name, fresh).second)
            return fail(errc::io_failed, place() + "/" + fresh->name + ": exists");
        return std::make_unique<kept_file>(of_, fresh);
    }
    result<std::unique_ptr<file>> open(std::string_view name) override {
        auto found = of_->files_.find(name);
        if (found == of_->files_.end()) return real_.open(name);
        return std::make_unique<kept_file>(of_, found->second);
    }
    result<void> rename(std::string_view from, std::string_view to) override {
        auto found = of_->files_.find(from);
        if (found == of_->files_.end()) return real_.rename(from, to);
        std::shared_ptr<content> moved = of_->files_.extract(found).mapped();
        moved->name = to;
        of_->files_[moved->name] = moved;
        return {};
    }
    result<void> remove(std::string_view name) override {
        return of_->files_.erase(std::string(name)) > 0 ? result<void>() : real_.remove(name);
    }

    result<std::unique_ptr<directory_lock>> lock() override { return real_.lock(); }
    result<directory_facts> facts() override { return real_.facts(); }
    result<void> sync_directory() override { return real_.sync_directory(); }
    void sync_directory_later(std::function<void(result<void>)> done) override {
        real_.sync_directory_later(std::move(done));
    }
    disk_space space() override { return real_.space(); }
    std::string place() const override { return real_.place(); }

private:
    std::shared_ptr<deferred_files> of_;
    disk& real_;
};

std::unique_ptr<disk> deferred_files::directory() {
    return std::make_unique<kept_directory>(shared_from_this());
}

result<void> deferred_files::before_write(std::string_view name) {
    if (is_stored_ || !is_armed_ || name.starts_with("identity") || name.starts_with("marks-"))
        return {};
    is_stored_ = true;
    for (const auto& [its_name, one] : std::exchange(files_, {})) {
        auto made = real_->create(its_name);
        if (!made) return fail(made.error());
        one->real = std::move(*made);
        if (auto written = one->real->append(std::exchange(one->data, {})); !written)
            return written;
    }
    return {};
}

} // namespace weft
