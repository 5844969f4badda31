"""Starts service.py, sends it 200 orders, and tells kdrill how many it accepted."""

import subprocess
import sys
import time
from http.client import HTTPConnection
from pathlib import Path

command = [sys.executable, str(Path(__file__).with_name("service.py"))]
service = subprocess.Popen(command, stdout=subprocess.PIPE)
assert service.stdout
port = int(service.stdout.readline())
accepted = 0

for number in range(200):
    connection = HTTPConnection("127.0.0.1", port)
    connection.request("POST", f"/orders/{number}")
    accepted += connection.getresponse().status == 202
    time.sleep(0.03)
service.terminate()
service.wait()
print("kdrill: delivered", accepted)
