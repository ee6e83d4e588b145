"""A small S3 service on 127.0.0.1 for tests of the program: one bucket, `bucket`, that is asked by path. It checks no
signatures, as the server in tests/recovery does, and lets the last writer win, as some services do."""
import base64
import hashlib
import http.server
import threading
import urllib.parse
from xml.sax.saxutils import escape


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def answer(self, status, body=b"", **headers):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        for name, text in headers.items():
            self.send_header(name, text)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def refuse(self, status, code, text="", more=""):
        self.answer(status, f"<Error><Code>{code}</Code><Message>{text}</Message>{more}</Error>".encode())

    def handle_one(self):
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        path, _, query = self.path.partition("?")
        asked = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
        bucket, _, key = urllib.parse.unquote(path).lstrip("/").partition("/")
        service = self.server
        if refusal := service.refuses(self, key):
            return self.refuse(*refusal)
        if service.full:
            return self.refuse(507, "XMinioStorageFull", "Storage backend has reached its free drive threshold.")
        if bucket != "bucket":
            return self.refuse(404, "NoSuchBucket")
        with service.lock:
            there = service.objects.get(key)
        if self.command == "PUT":
            if self.headers.get("Content-MD5") != base64.b64encode(hashlib.md5(body).digest()).decode():
                return self.refuse(400, "InvalidRequest", "Content-MD5 OR x-amz-checksum- HTTP header is required")
            service.before_put(key)
            with service.lock:
                service.objects[key] = body
            return self.answer(200)
        if self.command == "DELETE":
            with service.lock:
                service.objects.pop(key, None)
            return self.answer(204)
        if "list-type" in asked:
            return self.list(asked)
        if there is None:
            return self.refuse(404, "NoSuchKey")
        if self.command == "GET" and key in service.archived:
            return self.refuse(403, "InvalidObjectState", "no", "<StorageClass>DEEP_ARCHIVE</StorageClass>")
        first, last = self.headers.get("Range", "bytes=0-").removeprefix("bytes=").split("-")
        if self.command == "GET" and int(first) >= len(there):
            return self.refuse(416, "InvalidRange")
        return self.answer(206, there[int(first):int(last or len(there)) + 1]) if self.command == "GET" \
            else self.answer(200)

    def list(self, asked):
        with self.server.lock:
            found = sorted((k, len(v)) for k, v in self.server.objects.items()
                           if k.startswith(asked["prefix"]) and k > asked.get("start-after", ""))
        lines = "".join(f"<Contents><Key>{escape(k)}</Key><Size>{size}</Size></Contents>" for k, size in found)
        self.answer(200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{lines}</ListBucketResult>".encode())

    do_GET = do_HEAD = do_PUT = do_DELETE = handle_one


class Service(http.server.ThreadingHTTPServer):
    daemon_threads = True

    def __init__(self, before_put=lambda key: None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.lock = threading.Lock()
        self.objects = {}
        self.archived = set()  # keys of objects that a rule moved to deep storage
        self.full = False
        self.refuses = lambda request, key: None  # or a status and a code
        self.before_put = before_put
        threading.Thread(target=self.serve_forever, daemon=True).start()

    @property
    def url(self):
        return f"http://127.0.0.1:{self.server_port}"

    def stop(self):
        self.shutdown()
        self.server_close()
