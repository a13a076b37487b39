"""makemigrations writes all but the first, into a copy."""
