"""Concurrent requests that change the same rows in transactions, at the default isolation level."""
import contextlib

from django.db import connection, transaction

from together import REQUESTS, ROUNDS, URLS, together

from .models import Item, Maker


def restock(url, client, turn):
    connection.settings_dict = {**connection.settings_dict, "PORT": url.rsplit(":", 1)[1].split("/")[0]}
    with contextlib.closing(connection), transaction.atomic():
        Maker.objects.get_or_create(name=f"maker {turn}")
        item = Item.objects.get(title="socks")
        item.stock += 1
        item.save()


def run():
    together(URLS, restock)
    assert Item.objects.get(title="socks").stock == REQUESTS
    assert Maker.objects.filter(name__startswith="maker").count() == ROUNDS
