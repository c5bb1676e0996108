// The ledger's time, for countdowns and for how old an answer is.
//
// A device's clock can be wrong by hours. Ledger time is that of a certificate, plus the time since
// it arrived. A stopwatch measures that, which stands still in some browsers while the device sleeps;
// the clock shows that it did.

import type { Certificate } from "../generated/cairn.js";

/** An answer that is older may come from a node that is behind, as `cairn_client::age` has it. */
export const OLD_MS = 20_000;
/** A clock that is less wrong than this is taken as right: certificates are some seconds old. */
const WRONG_MS = 30_000;
/** Stopwatch and clock may differ by this. */
const DRIFT_MS = 5_000;

export class LedgerTime {
  private readonly arrived = performance.now();
  private readonly arrivedByClock = Date.now();
  private readonly error: number;

  constructor(private readonly certificate: Certificate) {
    const error = certificate.asOfMs - Date.now();
    this.error = Math.abs(error) > WRONG_MS ? error : 0;
  }

  /** As of when the answer is proven. */
  get asOfMs(): number {
    return this.certificate.asOfMs;
  }

  /** The time now, milliseconds since 1970. */
  now(): number {
    return this.asOfMs + this.ageMs();
  }

  /**
   * The time for what is signed here, also after the device has slept, when its stopwatch may have stood still: its
   * clock, corrected by how wrong it was when the answer arrived.
   */
  toSign(): number {
    return Date.now() + this.error;
  }

  /** How long ago the answer arrived. If the device slept or its clock was set, the longer time counts. */
  ageMs(): number {
    return Math.max(this.byStopwatch(), this.byClock());
  }

  /** Whether the age is certain: the device did not sleep, and its clock was not set. */
  get isCertain(): boolean {
    return Math.abs(this.byStopwatch() - this.byClock()) < DRIFT_MS;
  }

  private byStopwatch(): number {
    return performance.now() - this.arrived;
  }

  private byClock(): number {
    return Date.now() - this.arrivedByClock;
  }
}
