"""The forms in which plans are compared, which leave out the edits that change no meaning."""
