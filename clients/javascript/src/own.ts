// Reads an author's own restricted values, with a request that its key signs.

import type { Key } from "./entry.js";
import { checked, InvalidProof, Usage } from "./errors.js";
import type { Question } from "./nodes.js";
import { type Known, ownRequest } from "./program.js";

/** How often a request is signed for another member: a load balancer may pass each call to another one. */
const ATTEMPTS = 64;
/** The most leaves of a request. */
const BATCH = 1_000;

export type Reading = {
  /** The author's present key, which reads its restricted values. The node needs TLS, or is on this machine. */
  ownKey?: Key;
  /** Reads the values even if the author's key is revoked. Otherwise that throws `Refused` with the reason "AUTHOR_REVOKED". */
  allowRevoked?: boolean;
};

/** The bodies at these leaves, in hex, by leaf. `more` asks one node. They are verified with the proof that they belong to. @internal */
export async function ownBodies(known: Known, key: Key | undefined, leaves: number[], more: (question: Question) => Promise<string>): Promise<string> {
  const found: Record<number, string> = {};
  for (let [done, member, attempts] = [0, 0, 0]; key && done < leaves.length; ) {
    const asked = leaves.slice(done, done + BATCH);
    const body = checked(Usage, () => ownRequest(known, key.secret, member, Date.now(), Float64Array.from(asked)));
    const answer: { member: number; bodies: string[] } = JSON.parse(await more({ path: "/api/v1/values/own", body, isPrivate: true }));
    attempts = answer.bodies.length > 0 ? 0 : attempts + 1;
    if (attempts === ATTEMPTS) throw new InvalidProof("the node does not send the bodies that it was asked for");
    asked.forEach((leaf, at) => {
      found[leaf] = answer.bodies[at] ?? "";
    });
    done += answer.bodies.length;
    member = answer.member;
  }
  return JSON.stringify(found);
}
