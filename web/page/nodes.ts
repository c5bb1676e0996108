// Which nodes the page asks, and what each of them may learn.
//
// Anybody can write a link with `?node=`, and a question can contain a health code, a document's hash or the row of a
// receipt. So if the page's host lists nodes, no other is asked. Elsewhere, a node from an address gets only questions
// that say nothing about the visitor, until the visitor agrees. Only listed and agreed nodes are stored.

import { CallError, call, stream } from "./grpc.js";
import { t } from "./words.js";

/** The methods whose requests contain nothing that the page has stored or was given. */
const ANONYMOUS = ["LedgerService/GetGenesis", "LedgerService/GetEpochChanges", "LedgerService/GetCheckpoint"];

/** All calls of the page go through this class. */
export class Nodes {
  /** The addresses, in the order in which they are asked. */
  readonly all: string[];
  private readonly trusted: Set<string>;
  private readonly declined = new Set<string>();

  /** `listed` are those of the page's host, `stored` those of earlier visits, and `others` those from an address. */
  constructor(
    listed: string[] | undefined,
    stored: string[],
    others: string[],
    private readonly agreed: (nodes: string[]) => void,
  ) {
    this.trusted = new Set(listed ?? stored);
    this.all = [...new Set(listed ?? [...others, ...stored])];
  }

  /** Those that may be stored. */
  get lasting(): string[] {
    return this.all.filter((node) => this.trusted.has(node));
  }

  /** Throws if this node may not get such a request. It asks the visitor once for each node. */
  private permit(node: string, method: string): void {
    if (this.trusted.has(node) || ANONYMOUS.includes(method)) return;
    if (this.declined.has(node) || !confirm(question(node))) {
      this.declined.add(node);
      throw new CallError("offline", `you did not agree to ask ${node}`);
    }
    this.trusted.add(node);
    this.agreed(this.lasting);
  }

  /** The one message of an answer. `signal` starts the timeout. */
  async call(node: string, method: string, message: Uint8Array, signal: () => AbortSignal): Promise<Uint8Array> {
    this.permit(node, method);
    return call(node, method, message, signal());
  }

  /** The messages of an answer, one by one. */
  async *stream(node: string, method: string, message: Uint8Array, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    this.permit(node, method);
    yield* stream(node, method, message, signal);
  }
}

function question(node: string): string {
  return t(
    `这个页面的地址指定了节点 ${node}。它会知道你查询的内容，包括你的健康码。只有在你信任它时，才点“确定”。`,
    `This page's address names the node ${node}. It will learn what you look up, including your health codes. Agree only if you trust it.`,
  );
}
