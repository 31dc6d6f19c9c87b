"""The six laws. The module of each has the ways in which the cases of its pairs differ."""

from . import blind_check, further_check, moved_defect, spelling, way_of_running, worse_system

_MODULES = further_check, worse_system, moved_defect, blind_check, spelling, way_of_running
LAWS = {module.LAW.name: module.LAW for module in _MODULES}
