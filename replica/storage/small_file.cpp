#include "replica/storage/small_file.hpp"

namespace weft {
namespace {

result<void> write_anew(disk& files, std::string_view name, byte_view content, file_sync sync) {
    (void)files.remove(name); // if it is there
    auto made = files.create(name);
    if (!made) return fail(made.error());
    auto written = (*made)->append(content);
    return written && sync == file_sync::durable ? (*made)->sync() : written;
}

} // namespace

result<void> write_whole(disk& files, std::string_view name, byte_view content) {
    return write_anew(files, name, content, file_sync::none);
}

result<void> replace_file(disk& files, std::string_view name, std::string_view unfinished,
                          byte_view content, file_sync sync) {
    auto done = write_anew(files, unfinished, content, sync);
    if (done) done = files.rename(unfinished, name);
    return done && sync == file_sync::durable ? files.sync_directory() : done;
}

} // namespace weft
