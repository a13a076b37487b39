"""The admin, with the shop in it."""
from django.contrib import admin
from django.urls import path

from shop import models

admin.site.register(models.Item, search_fields=["title", "maker__name"], list_filter=["maker", "tags"], date_hierarchy="added")
admin.site.register([models.Maker, models.Tag, models.Booking])
urlpatterns = [path("admin/", admin.site.urls)]
