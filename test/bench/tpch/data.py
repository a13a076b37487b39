"""Rows for the eight tables, with TPC-H's sizes, key relations and value ranges. The same scale gives the same rows."""
import datetime
import functools
import random

WORDS = ("furiously carefully quickly blithely silent bold final ironic pending regular express special accounts deposits "
         "packages requests theodolites instructions foxes pinto beans dependencies").split()
COLORS = ["green", "forest"] + [shade + hue for shade in "pale dark deep dim hot icy old raw sea sky".split()
                                for hue in "red blue gold gray pink plum rose tan lime".split()]
REGIONS = ["AFRICA", "AMERICA", "ASIA", "EUROPE", "MIDDLE EAST"]
NATIONS = [("ALGERIA", 0), ("ARGENTINA", 1), ("BRAZIL", 1), ("CANADA", 1), ("EGYPT", 4), ("ETHIOPIA", 0), ("FRANCE", 3),
           ("GERMANY", 3), ("INDIA", 2), ("INDONESIA", 2), ("IRAN", 4), ("IRAQ", 4), ("JAPAN", 2), ("JORDAN", 4),
           ("KENYA", 0), ("MOROCCO", 0), ("MOZAMBIQUE", 0), ("PERU", 1), ("CHINA", 2), ("ROMANIA", 3), ("SAUDI ARABIA", 4),
           ("VIETNAM", 2), ("RUSSIA", 3), ("UNITED KINGDOM", 3), ("UNITED STATES", 1)]
SEGMENTS = ["AUTOMOBILE", "BUILDING", "FURNITURE", "MACHINERY", "HOUSEHOLD"]
PRIORITIES = ["1-URGENT", "2-HIGH", "3-MEDIUM", "4-NOT SPECIFIED", "5-LOW"]
SHIPPING = [f"{how}|{by}" for how in ("DELIVER IN PERSON", "COLLECT COD", "NONE", "TAKE BACK RETURN")
            for by in ("REG AIR", "AIR", "RAIL", "SHIP", "TRUCK", "MAIL", "FOB")]
TYPES = [f"{a} {b} {c}" for a in "STANDARD SMALL MEDIUM LARGE ECONOMY PROMO".split()
         for b in "ANODIZED BURNISHED PLATED POLISHED BRUSHED".split() for c in "TIN NICKEL BRASS STEEL COPPER".split()]
CONTAINERS = [f"{a} {b}" for a in "SM LG MED JUMBO WRAP".split() for b in "CASE BOX BAG JAR PKG PACK CAN DRUM".split()]
DAYS = [(datetime.date(1992, 1, 1) + datetime.timedelta(days=i)).isoformat() for i in range(2600)]
TODAY, LAST_ORDER = DAYS.index("1995-06-17"), DAYS.index("1998-08-02") - 121


def price_cents(part):
    return 90000 + part // 10 % 20001 + 100 * (part % 1000)


class Generator:
    def __init__(self, scale):
        self.random = random.Random(19920101).random  # the one method whose sequence Python keeps
        self.suppliers, self.customers, self.parts, self.orders = (
            max(50, round(n * scale)) for n in (10000, 150000, 200000, 1500000))
        self.texts = [" ".join(self.pick(WORDS) for _ in range(6))[:self.between(10, 43)].strip() for _ in range(2000)]

    def between(self, low, high):
        return low + int(self.random() * (high - low + 1))

    def pick(self, values):
        return values[int(self.random() * len(values))]

    def text(self):
        return self.pick(self.texts)

    def supplier_of(self, part, which):
        return (part + part // self.suppliers + which * (self.suppliers // 4)) % self.suppliers + 1

    def party(self, kind, key):
        r, nation = self.between, self.between(0, 24)
        return (f"{key}|{kind}#{key:09d}|{self.text()[:40]}|{nation}|{nation + 10}-{r(100, 999)}-{r(100, 999)}-{r(1000, 9999)}"
                f"|{r(-99999, 999999) / 100:.2f}")

    def part(self, key):
        maker, name = self.between(1, 5), " ".join(self.pick(COLORS) for _ in range(5))
        return (f"{key}|{name}|Manufacturer#{maker}|Brand#{maker}{self.between(1, 5)}|{self.pick(TYPES)}|{self.between(1, 50)}"
                f"|{self.pick(CONTAINERS)}|{price_cents(key) / 100:.2f}|{self.text()[:23]}")

    def order(self, number, lines):
        """Returns the order and appends its lines."""
        r = self.random
        key, customer = number // 8 * 32 + number % 8 + 1, 0  # keys are sparse
        while customer % 3 == 0:  # a third of the customers have no order
            customer = self.between(1, self.customers)
        day, total, states = self.between(0, LAST_ORDER), 0, set()
        for line in range(1, self.between(1, 7) + 1):
            part, quantity, discount, tax = 1 + int(r() * self.parts), 1 + int(r() * 50), int(r() * 11), int(r() * 9)
            price, shipped = quantity * price_cents(part), day + 1 + int(r() * 121)
            received, state = shipped + 1 + int(r() * 30), "FO"[shipped > TODAY]
            total += price * (100 - discount) * (100 + tax)
            states.add(state)
            lines.append(f"{key}|{part}|{self.supplier_of(part, int(r() * 4))}|{line}|{quantity}.00|{price / 100:.2f}"
                         f"|0.{discount:02d}|0.0{tax}|{'RA'[r() < 0.5] if received <= TODAY else 'N'}|{state}|{DAYS[shipped]}"
                         f"|{DAYS[day + 30 + int(r() * 61)]}|{DAYS[received]}|{self.pick(SHIPPING)}|{self.text()}")
        return (f"{key}|{customer}|{states.pop() if len(states) == 1 else 'P'}|{total / 1e6:.2f}|{DAYS[day]}"
                f"|{self.pick(PRIORITIES)}|Clerk#{self.between(1, self.suppliers // 10):09d}|0|{self.text()}")


@functools.lru_cache(maxsize=1)
def tables(scale):
    """Table name to rows, whose values are separated by bars."""
    g, lines = Generator(scale), []
    parts = range(1, g.parts + 1)
    return {
        "region": [f"{i}|{name}|{g.text()}" for i, name in enumerate(REGIONS)],
        "nation": [f"{i}|{name}|{region}|{g.text()}" for i, (name, region) in enumerate(NATIONS)],
        "supplier": [f"{g.party('Supplier', i)}|{g.text()}{' Customer Complaints' * (i % 500 == 7)}"
                     for i in range(1, g.suppliers + 1)],
        "customer": [f"{g.party('Customer', i)}|{g.pick(SEGMENTS)}|{g.text()}" for i in range(1, g.customers + 1)],
        "part": [g.part(i) for i in parts],
        "partsupp": [f"{i}|{g.supplier_of(i, k)}|{g.between(1, 9999)}|{g.between(100, 100000) / 100:.2f}|{g.text()}"
                     for i in parts for k in range(4)],
        "orders": [g.order(i, lines) for i in range(g.orders)],
        "lineitem": lines,
    }
