"""What a server says to a statement, and how two answers are compared."""
import re
import struct
from decimal import Decimal, InvalidOperation

from wire import Lost, Wire, fields, row

FLOATS = {"700", "701"}
NUMERIC = "1700"


class Answer:
    """error: (SQLSTATE, message) or None. columns: (name, type's oid)."""
    __slots__ = ("error", "tag", "columns", "rows")

    def __init__(self):
        self.error, self.tag, self.columns, self.rows = None, "", [], []


def described(body):
    out, at = [], 2
    for _ in range(struct.unpack(">H", body[:2])[0]):
        end = body.index(b"\0", at)
        out.append((body[at:end].decode(), str(struct.unpack(">I", body[end + 7:end + 11])[0])))
        at = end + 19
    return out


class Session:
    def __init__(self, port):
        self.wire = Wire(port, timeout=120)

    def close(self):
        self.wire.close()

    def ask(self, sql, parameters=None):
        """parameters: through the extended protocol, with these."""
        a = Answer()
        try:
            messages = self.wire.query(sql) if parameters is None else self.wire.extended((sql, *parameters))
        except Lost:
            a.error = ("lost", "the server has closed the connection")
            return a
        for kind, body in messages:
            if kind == b"T":
                a.columns = described(body)
            elif kind == b"D":
                a.rows.append(row(body))
            elif kind == b"C":
                a.tag = body[:-1].decode()
            elif kind == b"E":
                f = fields(body)
                a.error = (f["C"], f["M"])
        return a

    def must(self, sql):
        a = self.ask(sql)
        if a.error is not None:
            raise RuntimeError(f"{sql}: {a.error[0]} {a.error[1]}")
        return a


def near(value, digits):
    """A float's text with so many digits: sums follow the order of the rows, and their rest may be nothing."""
    try:
        number = float(value)
        return "0" if 0 < abs(number) < 1e-20 else f"{number:.{digits}g}"
    except ValueError:
        return value


def plain(value):
    """A numeric without its scale: of equal ones any may stand for the group."""
    try:
        return str(Decimal(value).normalize() + 0)
    except InvalidOperation:
        return value


def comparable(answer, loose):
    change = {}
    for i, (_, t) in enumerate(answer.columns):
        if t in FLOATS:
            change[i] = lambda v, d=5 if t == "700" else 13: near(v, d)
        elif loose and t == NUMERIC:
            change[i] = plain
    if not change:
        return answer.rows
    return [tuple(v if v is None or i not in change else change[i](v) for i, v in enumerate(r)) for r in answer.rows]


def unordered(rows):
    return sorted(rows, key=lambda r: tuple((v is None, v or "") for v in r))


def same_rows(a, b, order, loose):
    x, y = comparable(a, loose), comparable(b, loose)
    if order and [[r[k] for k in order] for r in x] != [[r[k] for k in order] for r in y]:
        return False
    return unordered(x) == unordered(y)


def is_data_error(error):
    return error is not None and error[0][:2] in ("21", "22", "23", "54", "0A", "XX")


def difference(right, ours, order, sql, one_cause, width=None):
    """What is wrong with ours, in words; None: nothing. one_cause: an error can come from one place only. Else the plan decides
    which rows an expression meets, and so whether it fails, and with what."""
    if right.error is not None or ours.error is not None:
        if right.error is None and ours.error[0] == "0A000":
            return f"refused: {ours.error[1]}"
        is_defect = ours.error is not None and ours.error[0][:2] in ("XX", "lo")
        is_by_plan = not one_cause and not is_defect and (is_data_error(right.error) or is_data_error(ours.error))
        if right.error == ours.error or is_by_plan:
            return None
        if right.error is None:
            return f"fails with {ours.error[0]} {ours.error[1]}"
        if ours.error is None:
            return f"does not fail with {right.error[0]} {right.error[1]}"
        return f"fails with {ours.error[0]} {ours.error[1]}, not {right.error[0]} {right.error[1]}"
    if right.tag != ours.tag:
        return f"{ours.tag} instead of {right.tag}"
    if right.columns != ours.columns:
        return f"columns {ours.columns} instead of {right.columns}"
    if width is not None and width != len(right.columns):  # the reducer has taken columns away: order names others now
        order = []
    loose = any(w in sql for w in ("GROUP", "DISTINCT", "UNION", "EXCEPT", "INTERSECT"))
    if not same_rows(right, ours, order, loose):
        theirs, wrong = (r.rows for r in (right, ours))
        only = [r for r in unordered(wrong) if r not in theirs][:2], [r for r in unordered(theirs) if r not in wrong][:2]
        return f"rows {only[0]} instead of {only[1]}" if only != ([], []) else "rows in another order"
    return None


def kind(what):
    """The same for differences of the same kind."""
    if what.startswith(("rows", "columns")):
        return what.split()[0]
    return re.sub(r"-?\d[\w.:+-]*|\"[^\"]*\"", "N", what[:12]) + re.sub(r"-?\b\d[\w.:+-]*|\"[^\"]*\"", "N", what[12:])
