// What reads a configuration. 
#include "server/config/config_file.cpp"
#include "server/config/event_log.cpp"
#include "server/config/size_text.cpp"
