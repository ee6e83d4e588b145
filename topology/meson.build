topology_sources = files(
  'cost.cpp',
  'ends.cpp',
  'link_graph.cpp',
  'listed.cpp',
  'picture.cpp',
  'plan.cpp',
  'planner.cpp',
  'regions.cpp',
  'star.cpp',
  'tree.cpp',
)
