/** Reports provisioned cards that stay silent: one event per agent run, and a problem in the status until the card appears. */
import { remedy } from '#agent/platform/health/remedy.ts';
import type { PendingBoard } from '#agent/features/cluster/discovery/public/pending-board.ts';
import type { Problem } from '#agent/platform/feature.ts';
import { systemClock, type Timer } from '#agent/platform/time/clock.ts';
import { advise } from '#core/errors/advice.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { namesHeard, type SilentCard, silentCards } from '#provisioner/seed/silent-cards.ts';
import { CARD_SILENT_MS_MAX } from '#agent/features/cluster/onboarding/public/limits.ts';

const LOOK_MS = 30 * SECOND;

export interface CardWatchOptions {
  readonly node: Pick<MeshNode, 'status' | 'invitations' | 'record' | 'onEvent'>;
  readonly pending: () => readonly PendingBoard[];
  readonly clockRate: number;
  readonly log: Log;
}

/**
 * Reports SD cards whose invitation is open but whose machine has not appeared. It runs no timer while no card is
 * expected.
 */
export class CardWatch {
  readonly #options: CardWatchOptions;
  readonly #unsubscribe: () => void;
  /** For each invitation, the number of consecutive checks without a sign of the card. */
  #silences = new Map<string, number>();
  #overdue: readonly SilentCard[] = [];
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: CardWatchOptions) {
    this.#options = options;
    this.#unsubscribe = options.node.onEvent(({ code }) => {
      if (['TOKEN_ISSUED', 'JOINED', 'LEDGER_RESTORED'].includes(code)) this.#checkSoon();
    });
    this.#checkSoon();
  }

  /** Returns a problem for `status` for each SD card whose machine is overdue. */
  problems(): readonly Problem[] {
    return this.#overdue.map((card) => ({
      code: 'CARD_SILENT',
      severity: 'notice',
      text: wordsFor(card),
      ...advise`Check that machine's screen. If the card will not be used, run ${remedy('dismisses', `invite revoke ${card.tokenId}`, ['revoke-invitation', { tokenId: card.tokenId }])}.`,
    }));
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    this.#unsubscribe();
  }

  #checkSoon(): void {
    this.#timer ??= systemClock
      .after(LOOK_MS / this.#options.clockRate, () => {
        this.#timer = undefined;
        this.#check().catch((error: unknown) => {
          this.#options.log('debug', `cannot list card invitations: ${messageOf(error)}`);
        });
      })
      .unref();
  }

  async #check(): Promise<void> {
    const { node, pending } = this.#options;
    const status = node.status();
    const invitations = status.state === 'member' ? await node.invitations() : [];
    if (this.#isStopped) return;
    const silent = silentCards(invitations, namesHeard({ ...status, pending: pending() }));
    this.#silences = new Map(silent.map(({ tokenId }) => [tokenId, (this.#silences.get(tokenId) ?? 0) + 1]));
    const told = new Set(this.#overdue.map(({ tokenId }) => tokenId));
    this.#overdue = silent.filter(({ tokenId }) => (this.#silences.get(tokenId) ?? 0) * LOOK_MS >= CARD_SILENT_MS_MAX);
    for (const card of this.#overdue)
      if (!told.has(card.tokenId))
        node.record({ code: 'CARD_SILENT', severity: 'notice', text: wordsFor(card), data: { tokenId: card.tokenId } });
    if (silentCards(invitations, []).length > 0) this.#checkSoon();
  }
}

function wordsFor({ tokenId, name, text }: SilentCard): string {
  return printable(`the card ${name === null ? tokenId : `for ${name}`} has not been seen; it ${text}`);
}
