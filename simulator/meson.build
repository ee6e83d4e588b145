simulator_sources = files(
  'disk.cpp',
  'host.cpp',
  'network.cpp',
  'planned_world.cpp',
  'simulation.cpp',
  'spread.cpp',
  'store.cpp',
  'time.cpp',
  'traffic.cpp',
)
