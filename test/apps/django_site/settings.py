"""Django's own PostgreSQL backend, with nothing set for sherd. libpq takes host, port and user from the environment."""
import os

SECRET_KEY = "of-a-test"
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}}
CACHES = {"default": {"BACKEND": "django.core.cache.backends.db.DatabaseCache", "LOCATION": "cache"}}
INSTALLED_APPS = ["shop"] + [f"django.contrib.{name}" for name in (
    "admin", "admindocs", "auth", "contenttypes", "flatpages", "humanize", "messages", "postgres", "redirects", "sessions",
    "sitemaps", "sites", "staticfiles", "syndication")]
MIDDLEWARE = [f"django.contrib.{name}" for name in (
    "sessions.middleware.SessionMiddleware", "auth.middleware.AuthenticationMiddleware",
    "messages.middleware.MessageMiddleware", "redirects.middleware.RedirectFallbackMiddleware")]
TEMPLATES = [{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True, "OPTIONS": {"context_processors": [
    "django.template.context_processors.request", "django.contrib.auth.context_processors.auth",
    "django.contrib.messages.context_processors.messages"]}}]
PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
ROOT_URLCONF = "urls"
STATIC_URL = "/static/"
SITE_ID = 1
USE_TZ = True
TIME_ZONE = "Europe/Berlin"
