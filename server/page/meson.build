page = ['index.html', 'page.css'] + run_command('sh', '-c', 'cd "$MESON_SOURCE_ROOT/$MESON_SUBDIR" && ls *.js',
  check: true).stdout().split()
page_source = custom_target('page_files', input: ['embed.py'] + page, output: 'page_files.cpp',
  command: [import('python').find_installation(), '@INPUT0@', '@OUTPUT@', '@INPUT@'])
