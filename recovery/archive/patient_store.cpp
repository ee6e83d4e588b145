#include "recovery/archive/patient_store.hpp"

#include "clock/system_time.hpp"
#include "recovery/archive/store_patience.hpp"

#include <chrono>
#include <thread>

namespace weft {
namespace {

class patient_store final : public object_store {
public:
    explicit patient_store(std::unique_ptr<object_store> inner) : inner_(std::move(inner)) {}

    result<bytes> get(std::string_view name, std::uint64_t offset, std::uint64_t size) override {
        auto out = retried([&] { return inner_->get(name, offset, size); });
        has_answered_ = has_answered_ || out;
        return out;
    }
    result<std::vector<stored_object>> list(std::string_view prefix,
                                            std::string_view after) override {
        return retried([&] { return inner_->list(prefix, after); });
    }
    result<bool> put(std::string_view name, byte_view content) override {
        return inner_->put(name, content);
    }
    result<void> remove(std::string_view name) override { return inner_->remove(name); }
    [[nodiscard]] std::string place() const override { return inner_->place(); }
    [[nodiscard]] std::optional<std::uint64_t> clock_ms() const override {
        return inner_->clock_ms();
    }
    void tell_waits(std::function<void(const std::string& why)> callback) override {
        on_wait_ = callback;
        inner_->set_wait_callback(std::move(callback));
    }

private:
    template <class Call>
    std::invoke_result_t<Call> retried(Call call) {
        for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
            auto out = call();
            if (out || !has_answered_ || !patience_.may_retry(out.error(), time_.now())) {
                if (out || !is_transient(out.error())) patience_.forget_failures();
                return out;
            }
            if (on_wait_) on_wait_(to_string(out.error()));
        }
    }

    std::unique_ptr<object_store> inner_;
    system_time time_;
    store_patience patience_;
    std::function<void(const std::string& why)> on_wait_;
    bool has_answered_ = false;
};

} // namespace

std::unique_ptr<object_store> with_patience(std::unique_ptr<object_store> store) {
    return std::make_unique<patient_store>(std::move(store));
}

} // namespace weft
