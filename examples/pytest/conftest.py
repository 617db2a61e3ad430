import json
import shutil
import subprocess

import pytest


@pytest.fixture
def bootstrap_servers():
    """Gives each test its own empty broker. Leaving the block closes its input, so it exits."""
    odradek = shutil.which("odradek")
    assert odradek, "odradek is not on PATH"
    command = [odradek, "throwaway", "--exit-on-eof", "--topic", "orders:3"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as broker:
        line = broker.stdout.readline()
        assert line, "The broker did not start: see its standard error"
        yield json.loads(line)["bootstrapServers"]
