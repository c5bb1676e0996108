// Reads an author's own restricted values, with a request that its key signs.

import type { Key } from "./entry.js";
import { checked, InvalidProof, Usage } from "./errors.js";
import type { More } from "./nodes.js";
import { type Known, ownRequest } from "./program.js";

/** How often a request is signed for another member: a load balancer may pass each call to another one. */
const ATTEMPTS = 64;
/** The most versions of a request. */
const BATCH = 1_000;

export type Reading = {
  /** The author's current key, for reading the author's restricted values. The node must use TLS, or run on this host. */
  ownKey?: Key;
  /**
   * Reads the values even if the author's key is revoked. By default, the call throws `Refused` with the reason
   * "AUTHOR_REVOKED".
   */
  allowRevoked?: boolean;
};

/** Where a version is. @internal */
export type Located = { leaf_index: number; position?: number | null };

/** The bodies of these versions, as JSON. `more` asks one node. They are verified with the proof that they belong to. @internal */
export async function ownBodies(known: Known, key: Key | undefined, versions: Located[], more: More): Promise<string> {
  const found: [number[], string][] = [];
  for (let [done, member, attempts] = [0, 0, 0]; key && done < versions.length; ) {
    const asked = versions.slice(done, done + BATCH).map(({ leaf_index, position }) => [leaf_index, position ?? 0]);
    const body = checked(Usage, () => ownRequest(known, key.secret, member, Date.now(), JSON.stringify(asked)));
    const answer: { member: number; bodies: string[] } = JSON.parse(await more({ path: "/api/v1/values/own", body, isPrivate: true }));
    attempts = answer.bodies.length > 0 ? 0 : attempts + 1;
    if (attempts === ATTEMPTS) throw new InvalidProof("the node does not send the requested bodies");
    asked.forEach((location, at) => {
      found.push([location, answer.bodies[at] ?? ""]);
    });
    done += answer.bodies.length;
    member = answer.member;
  }
  return JSON.stringify(found);
}
