"""Every kind of field, index and constraint that a project on PostgreSQL commonly has."""
import uuid

import django
from django.contrib.postgres import constraints, fields, indexes, search
from django.db import models
from django.db.models.functions import Length, Lower, Now

IS_CURRENT = django.VERSION >= (6, 0)  # Otherwise it is Debian 12's 3.2.


class CaselessEmailField(models.EmailField):
    def db_type(self, connection):
        return "citext"


class Maker(models.Model):
    id = models.AutoField(primary_key=True)
    name = models.CharField(max_length=40, unique=True)
    email = CaselessEmailField(null=True, blank=True)
    address = models.GenericIPAddressField(null=True, blank=True)


class Tag(models.Model):
    slug = models.SlugField(primary_key=True)
    place = models.SmallIntegerField()

    class Meta:
        constraints = [models.UniqueConstraint(fields=["place"], name="one_a_place", deferrable=models.Deferrable.DEFERRED)]


class Item(models.Model):
    maker = models.ForeignKey(Maker, models.CASCADE)
    tags = models.ManyToManyField(Tag)
    title = models.CharField(max_length=80)
    code = models.UUIDField(default=uuid.uuid4, unique=True)
    price = models.DecimalField(max_digits=8, decimal_places=2)
    stock = models.PositiveIntegerField(default=0)
    added = models.DateTimeField()
    keeps = models.DurationField(null=True)
    picture = models.BinaryField(null=True)
    facts = models.JSONField(default=dict)
    sizes = fields.ArrayField(models.IntegerField(), default=list)
    words = search.SearchVectorField(null=True)

    class Meta:
        unique_together = [("maker", "title")]
        indexes = [models.Index(Lower("title").desc(), name="by_title"),
                   models.Index(fields=["price"], include=["title"], condition=models.Q(price__gt=5), name="dear"),
                   indexes.GinIndex(fields=["facts"]), indexes.GinIndex(fields=["words"]),
                   indexes.GinIndex(fields=["title"], opclasses=["gin_trgm_ops"], name="like_title")]
        constraints = [models.CheckConstraint(**{"condition" if IS_CURRENT else "check": models.Q(price__gte=0)}, name="not_negative")]


class Booking(models.Model):
    days = fields.DateRangeField()
    note = models.TextField(null=True, blank=True)

    class Meta:
        constraints = [constraints.ExclusionConstraint(name="apart", expressions=[("days", fields.RangeOperators.OVERLAPS)])]


if IS_CURRENT:
    class Review(models.Model):
        pk = models.CompositePrimaryKey("item_id", "number")
        item = models.ForeignKey(Item, models.CASCADE)
        number = models.IntegerField()
        text = models.CharField(db_comment="of any length", db_collation="C")
        size = models.GeneratedField(expression=Length("text"), output_field=models.IntegerField(), db_persist=True)
        written = models.DateTimeField(db_default=Now())
        reader = models.IntegerField(null=True)

        class Meta:
            db_table_comment = "what readers think"
            constraints = [models.UniqueConstraint(fields=["item", "reader"], nulls_distinct=False, name="one_a_reader")]
