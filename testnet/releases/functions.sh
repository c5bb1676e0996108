#!/usr/bin/env bash
# The functions that the commands in checks.txt may use.

# field KEY: the first value of a key in the JSON on stdin.
field() { grep -oE "\"$1\":\"?[^\",}]*" | head -n 1 | sed -E 's/^[^:]*:"?//'; }

# values KEY...: a JSON object that lists all values of each key in the JSON on stdin, in their order.
values() {
  local json key
  json=$(cat)
  for key; do
    echo "\"$key\":[$(grep -oE "\"$key\": ?(\"[^\"]*\"|[^,}]*)" <<< "$json" | cut -d : -f 2- | paste -sd ,)]"
  done | paste -sd , | sed 's/.*/{&}/'
}

# versions: adds a list for each key of `versions` to the JSON of a name's history.
versions() {
  python3 -c 'import json
name = json.load(open(0, encoding="utf-8"))
print(json.dumps(name | {key: [version[key] for version in name["versions"]] for key in name["versions"][0]}))'
}

# has_body: adds the key `has_body` to the JSON of an entry.
has_body() {
  python3 -c 'import json
entry = json.load(open(0, encoding="utf-8"))
print(json.dumps(entry | {"has_body": entry["body"] is not None}))'
}

# rows FILE: a CSV file as JSON.
rows() {
  python3 -c 'import csv, json; print(json.dumps([*csv.DictReader(open(0, encoding="utf-8-sig"))]))' < "$1"
}

# sql FILE QUERY: the rows of a query as JSON.
sql() {
  python3 -c 'import json, sqlite3, sys
copy = sqlite3.connect(f"file:{sys.argv[1]}?mode=ro", uri=True, timeout=60)
copy.row_factory = sqlite3.Row
print(json.dumps([dict(row) for row in copy.execute(sys.argv[2])], default=bytes.hex))' "$@"
}

# shows TEXT...: fails unless stdin contains each text.
shows() {
  local input text
  input=$(cat)
  for text; do
    [[ $input = *"$text"* ]] || { echo "error: no $text in: $input" >&2; return 1; }
  done
}

# has BODY PATH...: lists the files that contain a word of files/BODY.words, and fails if there are none.
# A body has several words, because compression may split one.
has() { grep -rlasFf "files/$1.words" "${@:2}" | grep .; }

# api ADDRESS PATH [CURL_OPTION]...: a node's response over HTTP. It retries while the node rebuilds its index.
api() {
  local response
  while response=$(curl -sS "${@:3}" "http://$1/api/v1/$2") || return; [[ $response = *INDEX_NOT_READY* ]]; do
    sleep 0.3
  done
  echo "$response"
}

# published ADDRESS SIZE: waits until a node's checkpoint for mirrors, which lags the certificate, has SIZE leaves.
published() {
  until [ "$(curl -sS "http://$1/checkpoint" | sed -n 2p)" -ge "$2" ]; do sleep 0.1; done
}

# submit_entries ADDRESS FILE: submits each signed entry of the file, and compares its outcome with the listed one.
submit_entries() {
  local outcome kind entry response
  while read -r outcome kind entry; do
    response=$(api "$1" entries -d "{\"entry\": \"$entry\"}")
    # A node waits at most 10 seconds for the certificate.
    while [[ $response = *'"DEADLINE_EXCEEDED"'* ]]; do
      response=$(api "$1" entries -d "{\"entry\": \"$entry\"}")
    done
    shows "\"$outcome\"" <<< "$response" || { echo "error: in the entry $kind" >&2; return 1; }
  done < <(grep -v '^#' "$2")
}

# desk COMMAND...: uses the open desk. stored_data/browser.py lists the commands.
desk() { python3 -B -m stored_data.browser "$@"; }

# extend_draft DRAFT KEY: prints the draft, signed again by its author so that it expires in an hour.
extend_draft() { python3 -B -m stored_data.draft "$@"; }

# verifier ARGUMENT...: today's Python verifier.
verifier() { python3 -B -m cairn_verify "$@"; }

# both_verify PROOF [OPTION]...: the facts of a proof from the CLI and from the Python verifier, as two lines of JSON.
both_verify() {
  local facts
  cairn proof verify "$@" -o json && facts=$(verifier "$@" --chain-id "${chain:?}" --json) && echo "${facts//$'\n'/}"
}
