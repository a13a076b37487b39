"""Every kind of field, index and constraint that a project on PostgreSQL commonly has."""
import uuid

from django.contrib.postgres import constraints, fields, indexes, search
from django.db import models
from django.db.models.functions import Lower


class Maker(models.Model):
    id = models.AutoField(primary_key=True)
    name = models.CharField(max_length=40, unique=True)
    email = fields.CIEmailField(null=True, blank=True)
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
        constraints = [models.CheckConstraint(check=models.Q(price__gte=0), name="not_negative")]


class Booking(models.Model):
    days = fields.DateRangeField()
    note = models.TextField(null=True, blank=True)

    class Meta:
        constraints = [constraints.ExclusionConstraint(name="apart", expressions=[("days", fields.RangeOperators.OVERLAPS)])]
