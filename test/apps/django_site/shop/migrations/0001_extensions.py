"""The extensions that the models need."""
from django.contrib.postgres import operations
from django.db import migrations


class Migration(migrations.Migration):
    operations = [operations.CITextExtension(), operations.TrigramExtension(), operations.CryptoExtension()]
