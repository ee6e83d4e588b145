# find_package(weft) for those who build with CMake: the target weft::weft.
cmake_folder = get_option('libdir') / 'cmake' / 'weft'
up = []
foreach part : cmake_folder.split('/')
  up += '..'
endforeach
cmake_data = configuration_data({
  'up': '/'.join(up),
  'libdir': get_option('libdir'),
  'includedir': get_option('includedir'),
  'version': meson.project_version().split('-')[0],
  'series': series,
})
foreach name : ['weft-targets.cmake', 'weft-config-version.cmake']
  configure_file(input: name + '.in', output: name, configuration: cmake_data, install_dir: cmake_folder)
endforeach
install_data('weft-config.cmake', install_dir: cmake_folder)
