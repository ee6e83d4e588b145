# The fuzz targets use these parts, too.
node_parts = static_library('node_parts', unit['program/node_parts'], link_with: config_static,
  dependencies: [weft_server, precompiled['program']], override_options: without_work)

# The program. Beast and Asio are seen by client.cpp only, CLI11 by config.cpp,
# shared_options.cpp and the *_commands.cpp, toml++ by toml_reader.hpp.
libedit = dependency('libedit', required: false)
# The tests start thousands of commands. Without optimization, CLI11 would take half of the time of each.
command_line = static_library('command_line', unit['program/command_line'], cpp_args: version_argument,
  dependencies: [weft_server, precompiled['library']], override_options: optimized)
before_program = [optimized_first, command_line.extract_all_objects(recursive: false)]
weft_exe = executable('weft', unit['program/node'], unit['program/commands'],
  unit['program' / host_machine.system()], with_mimalloc ? 'linux/unused_memory_mimalloc.cpp' : 'unused_memory.cpp',
  objects: before_program, link_with: node_parts,
  cpp_args: [version_argument, libedit.found() ? '-DWEFT_HAS_LIBEDIT' : []],
  dependencies: [weft_server, mimalloc, libedit, precompiled['program']],
  link_args: on_windows ? meson.current_source_dir() / 'windows/weft.manifest' : quick_start,
  override_options: without_work,
  install: true)
if not wheel and not on_windows
  subdir('completion')
endif
