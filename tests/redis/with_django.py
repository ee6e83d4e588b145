"""Uses the Redis at a port as the cache of Django, and prints what it gets."""
import sys

from django.conf import settings
from django.core.cache import cache

settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache",
                                       "LOCATION": f"redis://127.0.0.1:{sys.argv[1]}/1"}})
print(cache.set("page", {"title": "Łódź", "rows": [1, 2.5]}, 1000), cache.get("page"), cache.ttl("page") > 900)
print(cache.add("page", 1), cache.add("other", 1), cache.get_or_set("lazy", lambda: "made"))
print(cache.set_many({"a": 1, "b": b"\xff"}), cache.get_many(["a", "b", "c"]))
print(cache.incr("a"), cache.incr("a", 5), cache.decr("a"), cache.get("a"))
print(cache.add("hits", 0), cache.incr("hits", 3))
print(cache.touch("a", 500), cache.persist("a"), cache.ttl("a"))
print(cache.incr_version("a"), cache.get("a", version=2))
print(sorted(cache.keys("*")), cache.delete_pattern("l*"))
print(cache.delete("page"), cache.delete_many(["b", "c"]), "page" in cache)
print(cache.set("at once", 1, 0), cache.get("at once"))
print(cache.clear(), cache.keys("*"))
