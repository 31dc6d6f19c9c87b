"""The stage of a hunt that draws random fault schedules."""
