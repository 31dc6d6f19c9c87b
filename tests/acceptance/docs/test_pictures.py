"""A script makes every picture of the manual. test_blocks.py checks that each is current."""

from support.documents.blocks import ROOT
from support.documents.pictures import COMMAND, IMAGES, PICTURES, images_of

FIX = f"list each picture in tests/support/documents/pictures.py, and run `{COMMAND}`"


def test_the_script_makes_every_file_among_the_images() -> None:
    assert set(IMAGES.rglob("*")) == {picture.file for picture in PICTURES}, FIX


def test_the_script_makes_every_image_that_a_page_shows() -> None:
    files = [*ROOT.glob("*.md"), *(ROOT / "docs").rglob("*.md")]
    names = [str(file.relative_to(ROOT)) for file in files]

    shown = {(page, image) for page in names for image in images_of(page)}

    assert shown == {(picture.page, picture.file.resolve()) for picture in PICTURES}, FIX
