if meson.can_run_host_binaries()
  custom_target('weft',
    output: 'weft',
    command: [weft_exe, 'completion', 'bash'],
    capture: true,
    install: true,
    install_dir: get_option('datadir') / 'bash-completion' / 'completions')
endif
