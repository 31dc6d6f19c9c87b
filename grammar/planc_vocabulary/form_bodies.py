"""The media types of form bodies, on which the compiler and the runtime must agree."""

BOUNDARY = "planc-6f1d0c4be97a43c2a58e7b3d915fe208"
"""The boundary of multipart bodies. It is constant, so that a seed always sends the same bytes."""

MEDIA_TYPES = {
    "form": "application/x-www-form-urlencoded",
    "multipart": f"multipart/form-data; boundary={BOUNDARY}",
}
