public_headers = find_program('public_headers')
header_files = []
foreach header : run_command(public_headers, check: true).stdout().strip().split('\n')
  header_files += files('../..' / header)
endforeach

weft_headers = custom_target('headers',
  output: 'weft',
  command: [public_headers, '@OUTDIR@'],
  depend_files: header_files,
  install: true,
  install_dir: get_option('includedir'))

if meson.is_subproject()
  # Written when the build is configured, and again when one of them changes: what includes them is compiled after.
  configure_file(
    input: header_files,
    output: 'public_headers.stamp',
    command: [public_headers, meson.current_build_dir() / 'public'],
    capture: true)
  weft_include = include_directories('public')
endif
