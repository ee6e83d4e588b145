#pragma once
#include "replica/types/attachment.hpp"

#include <string>
#include <vector>

// The attachments of all areas, without opening any. Loop thread only.
namespace weft {

class area_set;
class attachment_keeper;

// Starts the keeper, and names the closed areas whose tables it has to read.
void start_attachments(area_set& areas, attachment_keeper& keeper);
// Of the areas that have any, the common one first.
[[nodiscard]] std::vector<attachment_totals> attachments_by_area(area_set& areas,
                                                                 attachment_keeper& keeper);
// As engine_port::areas_with_attachments.
[[nodiscard]] std::vector<std::string> names_with_attachments(area_set& areas);

} // namespace weft
