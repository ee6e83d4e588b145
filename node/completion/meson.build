completions = get_option('datadir') / 'bash-completion' / 'completions'
if meson.can_run_host_binaries()
  custom_target('weft',
    output: 'weft',
    command: [weft_exe, 'completion', 'bash'],
    capture: true,
    install: true,
    install_dir: completions)
else
  install_data('ask_the_program', rename: 'weft', install_dir: completions)
endif
