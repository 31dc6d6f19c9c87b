"""The stages of a hunt that inject the incidents of the table, beginning with the opening."""
