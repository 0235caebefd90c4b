"""Runs queries in one session of chdb: queries.py DIRECTORY CONFIG_FILE.

Each line of stdin is a query, as a string of JSON. Each line of stdout is its result.
"""
import importlib.util
import json
import sys
import time

# Only the native module is loaded: after `import chdb`, no S3Queue can be created.
sys.path.append(importlib.util.find_spec("chdb").submodule_search_locations[0])
import _chdb

session = _chdb.connect(f"{sys.argv[1]}?config-file={sys.argv[2]}")
for line in sys.stdin:
    start = time.perf_counter()
    try:
        result = {"rows": session.query(json.loads(line), "TabSeparated").bytes().decode()}
    except Exception as error:
        result = {"error": str(error)}
    print(json.dumps({**result, "ms": (time.perf_counter() - start) * 1000}), flush=True)
