// What most optimized units include.
#include "replica/api/replica.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/member/area_host.hpp"
#include "replica/runtime/driver.hpp"
#include "transport/message.hpp"

#include <fmt/format.h>

#include <charconv>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <filesystem>
#include <future>
#include <mutex>
#include <ranges>
#include <thread>
#include <unordered_map>
