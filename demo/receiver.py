"""
receiver.py PORT SECRET_FILE LOG: a mock of a Feishu bot, on loopback.

It verifies the signature of each message, and appends the message's text to LOG as a paragraph. GET shows LOG.
LOG exists as soon as the port listens.
"""
import base64
import hmac
import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Iterator

PORT = int(sys.argv[1])
SECRET = Path(sys.argv[2]).read_text().strip()
LOG = Path(sys.argv[3])


def is_signed(message: Any) -> bool:
	"""Feishu's signature is the HMAC of an empty text, with the timestamp and the secret as the key."""
	key = f"{message.get('timestamp')}\n{SECRET}".encode()
	return message.get("sign") == base64.b64encode(hmac.digest(key, b"", "sha256")).decode()


def texts(part: Any) -> Iterator[str]:
	"""A card is a tree, whose visible texts are the strings named content or text."""
	if isinstance(part, list):
		for item in part:
			yield from texts(item)
	elif isinstance(part, dict):
		for name, value in part.items():
			if name in ("content", "text") and isinstance(value, str):
				yield value
			else:
				yield from texts(value)


class Bot(BaseHTTPRequestHandler):
	timeout = 10

	def do_POST(self) -> None:
		try:
			message = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))))
			signed = is_signed(message)
		except (ValueError, AttributeError):
			self.answer("application/json", b'{"code": 9499, "msg": "Bad Request"}', 400)
			return
		if not signed:
			self.answer("application/json", b'{"code": 19021, "msg": "sign match fail"}')
			return
		with LOG.open("a", encoding="utf-8") as log:
			log.write("\n".join(texts(message)) + "\n\n")
		self.answer("application/json", b'{"code": 0, "msg": "success"}')

	def do_GET(self) -> None:
		self.answer("text/plain; charset=utf-8", LOG.read_bytes())

	def answer(self, content_type: str, body: bytes, status: int = 200) -> None:
		self.send_response(status)
		self.send_header("Content-Type", content_type)
		self.send_header("Content-Length", str(len(body)))
		self.end_headers()
		self.wfile.write(body)


server = ThreadingHTTPServer(("127.0.0.1", PORT), Bot)
LOG.touch()
server.serve_forever()
