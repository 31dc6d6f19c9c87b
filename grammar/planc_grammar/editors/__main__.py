"""Command that regenerates the editor support files: `python -m planc_grammar.editors`."""

import argparse
import sys

from planc_grammar.editors.generated_files import files, make_parser


def main() -> int:
    parser = argparse.ArgumentParser(
        "python -m planc_grammar.editors",
        description="Generate the editor support files from the grammar.",
    )
    parser.parse_args()
    for path, text in files().items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, "utf-8")
    missing = make_parser()
    if missing:
        print(missing, file=sys.stderr)
    return 1 if missing else 0


if __name__ == "__main__":
    sys.exit(main())
