// Prints what the page gets to show for applicants' proofs, as a JSON array with the keys of the other front ends. It
// runs the page's WebAssembly without a browser; web/build makes that.
//
//   node web/tests/facts.mjs CHAIN_ID [--now-ms MS] FILE.proof...
//
// A file that proves something else gives null.
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { ProofFile, initSync } from "../generated/cairn.js";

initSync({ module: readFileSync(new URL("../generated/cairn_bg.wasm", import.meta.url)) });

const source = (found) => found && { at_ms: found.atMs, leaf_index: found.leaf };

function plain(standing) {
  const { facts, history } = standing;
  const attempts = {
    attempt: facts.attempt,
    voided_attempts: facts.voided.map(({ attempt, reason, wasDrawn }) => ({ attempt, reason, was_drawn: wasDrawn })),
    test_draw: standing.preparation.isTest,
  };
  const replacement = (one) => ({ from: one.from, to: one.to, after_hearing: one.afterHearing, hearing_ms: one.hearingMs ?? null, ...source(one.source) });
  return {
    kind: "applicant",
    lottery_id: standing.lotteryId,
    result: {
      verdict: standing.verdict,
      ...attempts,
      ...(standing.rank && { rank: standing.rank - 1 }),
      ...(standing.place && { place_on_waiting_list: standing.place }),
      number: standing.number,
      position: standing.position,
      unit: history.unit,
      first_unit: history.firstUnit,
      chose_as: history.choseAs,
      replacements: history.replacements.map(replacement),
      replacements_known: history.isComplete,
      absence: source(history.absence),
      renunciation: source(history.renunciation),
      contested: standing.isContested,
      contested_until_ms: standing.contestedUntilMs,
      prize: standing.prize,
    },
    ...attempts,
    seed_source: facts.seedSource,
    could_choose: facts.couldChoose.map(({ key, name }) => ({ party: key, name })),
    one_institution_could_choose: facts.isOneInstitution,
    other_lotteries: {
      count: facts.others.count,
      lotteries: facts.others.draws.map(({ id, title }) => ({ lottery_id: id, title })),
    },
    listed_units: facts.listedUnits,
    not_shown: [...facts.neverShown, ...facts.notShown].map((key) => ({ key })),
  };
}

const { values, positionals } = parseArgs({ options: { "now-ms": { type: "string" } }, allowPositionals: true });
const [chain, ...files] = positionals;
const all = files.map((file) => {
  const standing = new ProofFile(readFileSync(file), chain).standing(Number(values["now-ms"] ?? Date.now()));
  return standing && plain(standing);
});
console.log(JSON.stringify(all, (_, value) => value ?? null));
