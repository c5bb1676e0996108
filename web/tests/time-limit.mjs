// node:test with a time limit on every test and hook: by itself it waits for ever. The linter keeps tests from
// importing node:test directly. (The flag --test-timeout needs Node 20.11, and limits whole files.)

// biome-ignore lint/style/noRestrictedImports: the one place that may
import * as unlimited from "node:test";

/** Several times what the slowest test takes, so that only a test that hangs fails by it. */
const timeout = Number(process.env.CAIRN_TEST_SECONDS ?? 1200) * 1_000;

/** test(name, body) or test(name, options, body). */
export function test(name, ...rest) {
  const body = rest.pop();
  return unlimited.test(name, { timeout, ...rest[0] }, body);
}

export const before = (hook) => unlimited.before(hook, { timeout });
export const after = (hook) => unlimited.after(hook, { timeout });

/** A long test that CI leaves out, with `web/test --quick`. No other test may depend on what it does. */
export function extended(...words) {
  if (!process.env.CAIRN_TEST_QUICK) test(...words);
}

/** The options of a test that takes a picture for the manual. Only these tests run then, so that no other lottery appears. */
export const TAKES_PICTURE = { only: Boolean(process.env.CAIRN_TEST_PICTURES) };
