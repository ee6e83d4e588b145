"""A proxy in front of a node."""
import contextlib
import select
import socket
import ssl
import subprocess
import threading


def proxy_to(test, url, begin):
    """Passes each connection on to that URL, after `begin` has greeted it. Gives its port."""
    server = test.enterContext(socket.create_server(("127.0.0.1", 0)))
    port = int(url.rsplit(":", 1)[1])

    def carry(plain):
        with contextlib.suppress(OSError), plain, begin(plain) as near:
            with socket.create_connection(("127.0.0.1", port)) as far:
                while data := (one := select.select([near, far], [], [])[0][0]).recv(1 << 16):
                    (far if one is near else near).sendall(data)

    def accept():
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=carry, args=(server.accept()[0],), daemon=True).start()
    threading.Thread(target=accept, daemon=True).start()
    return server.getsockname()[1]


def web_certificate(place):
    """The TLS of a web server on localhost, and the file of its certificate."""
    certificate, key = place / "web.pem", place / "web.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                    "-nodes", "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost",
                    "-keyout", key, "-out", certificate], check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.maximum_version = ssl.TLSVersion.TLSv1_2
    tls.load_cert_chain(certificate, key)
    return tls, certificate
