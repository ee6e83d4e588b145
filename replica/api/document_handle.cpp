#include "replica/api/document_handle.hpp"

#include "replica/api/new_record.hpp"

namespace weft {
namespace {

class document_access final : public store_access {
public:
    explicit document_access(access_ref to) : to_(std::move(to)) {}

    result<void> write(operation&& op) override {
        op.in_document = true;
        return to_->write(std::move(op));
    }
    [[nodiscard]] bool create(std::string_view key, bool is_document,
                              const field_lister& list) override {
        return is_document && to_->create(key, true, list);
    }
    result<void> together(const std::function<result<void>(store_access&)>& what) override {
        return to_->together([&](store_access& all) {
            document_access inside(all);
            return what(inside);
        });
    }
    result<void> read(const std::function<void(const state_view&)>& visitor) const override {
        return to_->read(visitor);
    }
    result<void> read_object(std::string_view key,
                             const std::function<void(const state_view&)>& visitor) const override {
        return to_->read_object(key, visitor);
    }
    result<void> read_locked(std::string_view key,
                             const std::function<void(const state_view&)>& visitor) const override {
        return to_->read_locked(key, visitor);
    }
    [[nodiscard]] result<void> check_known(const object_path& where) const override {
        return to_->check_known(where);
    }
    result<void> note_copies(std::span<const copied_object> all) override {
        return to_->note_copies(all);
    }
    void warn(const char* event, const std::string& subject,
              const std::string& text) const override {
        to_->warn(event, subject, text);
    }

private:
    access_ref to_;
};

} // namespace

access_ref into_document(access_ref to) {
    auto made = std::make_shared<document_access>(std::move(to));
    return {*made, made};
}

result<void> create_document(store_access& in, const object_path& key) {
    object_path creations = key.child(creations_field);
    object_path::parts path(creations);
    operation op;
    op.path = path;
    op.type = {type_kind::remove_wins_map};
    op.what = action::create;
    return in.write(std::move(op));
}

result<void>
document_handle::put(std::initializer_list<std::pair<std::string_view, value>> fields) {
    return access_->together([&](store_access& all) {
        std::vector<untyped_field> listed;
        listed.reserve(fields.size());
        for (const auto& [name, content] : fields) listed.push_back({name, content.borrowed()});
        if (put_new_record(all, path_, listed, true)) return result<void>();
        result<void> done = create_document(all, path_);
        map_handle here(all, path_);
        for (const auto& [name, content] : fields) {
            if (done) done = here.put(name, content);
        }
        return done;
    });
}

result<void> document_handle::put_document(const member_tree& content) {
    return access_->together([&](store_access& all) {
        if (put_new_record(all, path_, content, true)) return result<void>();
        auto made = create_document(all, path_);
        return made ? write_members(all, path_, nullptr, content) : made;
    });
}

result<bool> document_handle::exists() const {
    return read_or<bool>(
        [](const object* there) { return there->as<map_store>().creations() != nullptr; }, false);
}

} // namespace weft
