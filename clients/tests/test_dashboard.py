"""The dashboard in packaging/monitoring, with Prometheus and a testnet that has a replica."""

import json
import re
import time
import urllib.error
import urllib.parse
import urllib.request

import debian
from support import PROGRAMS, ROOT, LedgerTest

FOLDER = ROOT / "packaging/monitoring"
VARIABLES = {"$__rate_interval": "1m", "$ledger": "test", "$node": ".*"}


class Dashboard(LedgerTest):
    up_flags = ("--replicas", "1")

    def job(self, name, nodes):
        settings = [(self.data / f"local/nodes/{node}/node.toml").read_text() for node in nodes]
        targets = [re.search(r'^metrics = "(.*)"', text, re.MULTILINE)[1] for text in settings]
        return {"job_name": name, "static_configs": [{"targets": targets, "labels": {"ledger": "test"}}]}

    def has_data(self, port, query):
        for variable, value in VARIABLES.items():
            query = query.replace(variable, value)
        url = f"http://127.0.0.1:{port}/api/v1/query?" + urllib.parse.urlencode({"query": query})
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as answer:
                return any(series["value"][1] != "NaN" for series in json.load(answer)["data"]["result"])
        except urllib.error.HTTPError as error:
            # It is still starting.
            self.assertEqual(error.code, 503)
            return False

    def test_every_panel_has_data(self):
        # So that the table of alerts has a row.
        always = {"alert": "CairnTest", "expr": "up"}
        (self.folder / "always.yml").write_text(json.dumps({"groups": [{"name": "test", "rules": [always]}]}))
        settings = {
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": [str(FOLDER / "alerts.yml"), "always.yml"],
            "scrape_configs": [self.job("cairn", [1, 2, 3, 4]), self.job("cairn-replica", [101])],
        }
        (self.folder / "prometheus.yml").write_text(json.dumps(settings))
        port = debian.free_port()
        files = [f"--config.file={self.folder}/prometheus.yml", f"--storage.tsdb.path={self.folder}/data"]
        debian.serve(self, port, "prometheus", *files, f"--web.listen-address=127.0.0.1:{port}", "--log.level=error")
        # The result of `cairn-node rehearse`, which a busy machine would not reach.
        (self.data / "local/nodes/1/data/rehearsal").write_text("1000")

        panels = json.loads((FOLDER / "grafana.json").read_text())["panels"]
        empty = {panel["title"]: panel["targets"] for panel in panels if panel["type"] != "row"}
        for number in range(60):
            (self.folder / "document").write_text(str(number))
            self.run_program("cairn", "evidence", "record", "--key", self.key(), "--file", "document", "--title", "A")
            self.run_program("sh", "-c", f"! {PROGRAMS}/cairn entry get 9999")
            empty = {
                title: targets
                for title, targets in empty.items()
                if not any(self.has_data(port, target["expr"]) for target in targets)
            }
            if not empty:
                break
            time.sleep(1)
        self.assertEqual(list(empty), [])
