"""A Markdown table of figures. It is printed row by row, and also appended to the file that publish.py names in the environment."""
import os
from collections.abc import Sequence

FILE_VARIABLE = "SHERD_BENCH_TABLE"
SLOWER_STATUS = 3  # A script's table is complete, and shows that this build is slower than another.


class Table:
    """The columns of `details` follow the others, and are printed but not published. A table without rows has no header either."""

    def __init__(self, *titles: str, details: Sequence[str] = ()) -> None:
        self.titles, self.published, self.is_empty = [*titles, *details], len(titles), True

    def add(self, *cells: object) -> None:
        if len(cells) != len(self.titles):
            raise ValueError(f"the row {cells} does not fit the columns {self.titles}")
        print(self.text(cells), end="", flush=True)
        if path := os.environ.get(FILE_VARIABLE):
            with open(path, "a", encoding="utf-8") as file:
                file.write(self.text(cells[:self.published]))
        self.is_empty = False

    def text(self, cells: Sequence[object]) -> str:
        header = "\n" + line(self.titles[:len(cells)]) + "|---" * len(cells) + "|\n"
        return (header if self.is_empty else "") + line(cells)


def line(cells: Sequence[object]) -> str:
    return "| " + " | ".join(str(cell).replace("|", "\\|") for cell in cells) + " |\n"


def number(value: float) -> str:
    return f"{value:,.{0 if value >= 100 or value == 0 else 1 if value >= 10 else 2}f}"
