# The Python package. For a wheel it is installed; otherwise it lies in this folder of the build, for the tests.
python_package = []
if meson.is_cross_build() and not wheel
  subdir_done()
endif
python = import('python').find_installation()
python_headers = python.dependency(required: wheel)
if not python_headers.found()
  subdir_done()
endif
add_languages('c', native: false)

if not wheel
  c_interface = declare_dependency(link_with: c_shared)
elif get_option('wheel_library') == ''
  c_interface = declare_dependency(link_with: c_static)
else
  c_interface = declare_dependency(link_args: get_option('wheel_library') / 'libweft_c.so')
endif
python_package += shared_module('_native', '../native/convert.c', '../native/gil.c', '../native/module.c',
  '../native/resolvers.c',
  name_prefix: '',
  name_suffix: 'abi3.so',
  c_args: '--std=gnu23',
  include_directories: include_directories('../../include'),
  dependencies: [c_interface, python_headers.partial_dependency(compile_args: true, includes: true)],
  link_args: '-Wl,--version-script=' + meson.current_source_dir() / '../native/module.map',
  install: wheel,
  install_dir: python.get_install_dir(pure: false, subdir: 'weft'))

python_sources = [
  '__init__.py',
  '_area.py',
  '_attachments.py',
  '_collection.py',
  '_conflicts.py',
  '_converters.py',
  '_devices.py',
  '_errors.py',
  '_events.py',
  '_fields.py',
  '_native.pyi',
  '_listing.py',
  '_live.py',
  '_objects.py',
  '_pending.py', '_query.py',
  '_replica.py',
  '_resolvers.py',
  '_sql.py',
  '_store.py',
  '_system.py',
  '_tree.py',
  '_undo.py',
  '_values.py',
  '_waiting.py',
  'py.typed',
]
if wheel
  python.install_sources(python_sources, pure: false, subdir: 'weft')
else
  foreach name : python_sources
    python_package += import('fs').copyfile(name)
  endforeach
  alias_target('python_package', python_package)
endif
