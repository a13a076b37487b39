"""The admin and the ORM, under Django's test runner."""
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from unittest import skipUnless

from django.contrib import admin
from django.contrib.auth.models import User
from django.contrib.postgres import aggregates, search
from django.contrib.redirects.models import Redirect
from django.core.cache import cache
from django.db import IntegrityError, connection, models, transaction
from django.db.models import Avg, Count, Exists, F, OuterRef, Q, StdDev, Subquery, Sum, Window, functions
from django.test import TestCase, TransactionTestCase

from .models import IS_CURRENT, Booking, Item, Maker, Tag

NEW_YEAR = datetime(2023, 12, 31, 23, 30, tzinfo=timezone.utc)  # in Berlin


def fill():
    acme, bolt = Maker.objects.bulk_create([Maker(name="Acme", email="Ann@acme.test", address="::1"), Maker(name="Bolt")])
    items = Item.objects.bulk_create([
        Item(maker=acme, title="running shoes", price=30, added=NEW_YEAR, sizes=[40, 41], keeps=timedelta(days=2),
             facts={"colour": "red", "box": {"kg": 2}, "for": ["road"]}, picture=b"\0\xff"),
        Item(maker=acme, title="socks", price=4, added=NEW_YEAR - timedelta(days=40), sizes=[41], facts={"colour": None}),
        Item(maker=bolt, title="hat", price=11, added=NEW_YEAR - timedelta(days=41))])
    items[0].tags.add(Tag.objects.create(slug="new", place=1), Tag.objects.create(slug="sale", place=2))
    Booking.objects.create(days=(date(2024, 1, 1), date(2024, 1, 5)))


def column(rows, expression):
    return list(rows.annotate(value=expression).order_by("id").values_list("value", flat=True))


class Shop(TestCase):
    @classmethod
    def setUpTestData(cls):
        fill()

    def test_admin(self):
        User.objects.create_superuser("root", password="secret")
        self.assertEqual(self.client.post("/admin/login/", {"username": "root", "password": "secret"}).status_code, 302)
        for model in admin.site._registry:
            for page in ("", "add/"):
                self.assertContains(self.client.get(f"/admin/{model._meta.app_label}/{model._meta.model_name}/{page}"), "root")
        self.assertContains(self.client.get("/admin/shop/item/?q=ACM&added__year=2024&tags__slug__exact=new"), "1 result")
        acme = Maker.objects.get(name="Acme").pk
        self.client.post(f"/admin/shop/maker/{acme}/change/", {"name": "Apex"})
        self.assertContains(self.client.get(f"/admin/shop/maker/{acme}/history/"), "Changed Name")
        self.client.post(f"/admin/shop/maker/{acme}/delete/", {"post": "yes"})
        self.assertEqual(Item.objects.count(), 1)

    def test_contrib(self):
        Redirect.objects.create(site_id=1, old_path="/old/", new_path="/new/")
        self.assertEqual(self.client.get("/old/").url, "/new/")
        cache.set("key", [1])
        self.assertEqual(cache.get("key"), [1])

    def test_lookups(self):
        for lookup, value in dict(
                title__istartswith="RUN", title__iregex=r"^R.*\sS", title__search="run", title__trigram_similar="runing shoe",
                added__year=2024, added__date=date(2024, 1, 1), added__week=1, keeps__gt=timedelta(1), tags__slug="new",
                sizes__contains=[40], sizes__overlap=[39, 40], sizes__len=2, sizes__0=40, sizes__0_1=[40],
                facts__colour="red", facts__box__kg__gt=1, facts__contains={"for": ["road"]}, facts__has_key="box",
                facts__has_any_keys=["for", "x"], facts__colour__icontains="RE", facts__colour__in=["red"],
                price__gt=F("stock") + 20).items():
            with self.subTest(lookup), transaction.atomic():
                self.assertEqual(Item.objects.get(**{lookup: value}).title, "running shoes")
        self.assertEqual(Maker.objects.get(email="ann@ACME.test", address__contains=":1").address, "::1")
        self.assertEqual(Booking.objects.filter(days__contains=date(2024, 1, 2)).count(), 1)

    def test_aggregates(self):
        self.assertEqual(column(Maker.objects, Sum("item__price", filter=Q(item__price__gt=5))), [30, 11])
        order = {"order_by" if IS_CURRENT else "ordering": "item__price"}
        self.assertEqual(column(Maker.objects, aggregates.ArrayAgg("item__price", **order)), [[4, 30], [11]])
        self.assertEqual(column(Maker.objects, aggregates.JSONBAgg("item__title"))[1], ["hat"])
        self.assertEqual(column(Maker.objects, StdDev("item__price")), [13, 0])
        self.assertEqual(Item.objects.aggregate(a=Avg("price"), n=Count("maker", distinct=True)), {"a": 15, "n": 2})
        self.assertEqual(column(Item.objects, Window(functions.Rank(), partition_by=F("maker"), order_by=F("price").asc())), [2, 1, 1])
        self.assertEqual([d.month for d in Item.objects.datetimes("added", "month")], [11, 1])

    def test_queries(self):
        items = Item.objects.filter(maker=OuterRef("pk"))
        self.assertEqual(column(Maker.objects, Subquery(items.order_by("price").values("title")[:1])), ["socks", "hat"])
        self.assertEqual(column(Maker.objects, Exists(items.filter(price__lt=5))), [True, False])
        self.assertEqual(Item.objects.order_by("maker", "price").distinct("maker").count(), 2)
        self.assertEqual(Item.objects.difference(Item.objects.filter(price=4)).count(), 2)
        self.assertEqual(len(Item.objects.select_related("maker").select_for_update(of=["self"], skip_locked=True)), 3)
        self.assertEqual(column(Maker.objects, functions.JSONObject(n="name")), [{"n": "Acme"}, {"n": "Bolt"}])
        self.assertEqual(len(column(Maker.objects, functions.SHA256("name"))[0]), 64)
        self.assertIn("shop_item", Item.objects.explain())

    def test_search(self):
        Item.objects.update(words=search.SearchVector("title", weight="A", config="english"))
        wanted = search.SearchQuery("shoe -hat", search_type="websearch")
        self.assertEqual(column(Item.objects.filter(words=wanted), search.SearchHeadline("title", wanted)), ["running <b>shoes</b>"])
        self.assertGreater(column(Item.objects, search.SearchRank(F("words"), search.SearchQuery("sock")))[1], 0.5)

    def test_writes(self):
        items = list(Item.objects.order_by("id"))
        for item in items:
            item.price, item.facts = item.price + Decimal("0.5"), [item.title]
        Item.objects.bulk_update(items, ["price", "facts"])
        self.assertEqual(Item.objects.get(facts__0="hat").price, Decimal("11.5"))
        Maker.objects.bulk_create([Maker(name="Acme"), Maker(name="Core")], ignore_conflicts=True)
        self.assertFalse(Maker.objects.update_or_create(name="Core", defaults={"address": "127.0.0.1"})[1])
        for wrong in (lambda: Item.objects.update(price=-1), lambda: Maker.objects.create(name="Bolt"),
                      lambda: Booking.objects.create(days=(date(2024, 1, 4), None))):
            with self.assertRaises(IntegrityError), transaction.atomic():
                wrong()

    @skipUnless(IS_CURRENT, "Django 3.2 has none of this")
    def test_current_features(self):
        from .models import Review
        hat = Item.objects.get(title="hat")
        review = Review.objects.create(item=hat, number=1, text="warm")
        self.assertEqual((review.size, review.written > NEW_YEAR), (4, True))
        Review.objects.bulk_create([Review(item=hat, number=1, text="too warm")], update_conflicts=True, update_fields=["text"],
                                   unique_fields=["item", "number"])
        self.assertEqual(Review.objects.get(pk__in=[(hat.pk, 1), (hat.pk, 2)]).size, 8)
        with self.assertRaises(IntegrityError), transaction.atomic():
            Review.objects.create(item=hat, number=2, text="by the same nobody")
        self.assertEqual(column(Maker.objects, functions.JSONArray("name", models.Value(1))), [["Acme", 1], ["Bolt", 1]])
        cheapest = Item.objects.annotate(place=Window(functions.Rank(), partition_by="maker", order_by="price")).filter(place=1)
        self.assertEqual(sorted(item.title for item in cheapest), ["hat", "socks"])
        if connection.pg_version >= 160000:
            self.assertEqual(column(Maker.objects, models.AnyValue("item__title"))[1], "hat")


class Commits(TransactionTestCase):
    reset_sequences = True

    def test_deferred(self):
        fill()
        self.assertEqual([i.pk for i in Item.objects.order_by("id").iterator(chunk_size=2)], [1, 2, 3])
        with transaction.atomic():
            Tag.objects.filter(slug="new").update(place=2)
            Tag.objects.filter(slug="sale").update(place=1)
            Item.objects.update(maker_id=99)
            Maker.objects.create(id=99, name="Late")
        with self.assertRaises(IntegrityError), transaction.atomic():
            Item.objects.update(maker_id=98)
