/**
 * Records the data that moves could not read from this node's former disks. `status` reports each loss until the owner
 * accepts it.
 */
import * as z from 'zod';
import { acceptance, acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { advise } from '#core/errors/advice.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { describeLoss } from './describe.ts';
import { type DiskMoveLoss, loss } from './public/schemas.ts';

const CODE = 'DATA_DISK_LOSS';
/** The most names that are recorded for each kind of loss and service. Further names are only counted. */
const NAMES_MAX = 100;

const stored = z.object({
  losses: z.array(loss.extend({ move: z.string() })),
  /**
   * The ID of a move that has left chunks of stored files behind, until a scrub has replaced them or named the lost
   * files.
   */
  unscrubbedMove: z.string().optional(),
});
type Stored = z.infer<typeof stored>;
type StoredLoss = Stored['losses'][number];

export interface LostItem extends Pick<DiskMoveLoss, 'kind' | 'service'> {
  readonly name: string;
}

export class Losses {
  readonly #platform: Platform;
  readonly #file: StateFile;
  #stored: Stored;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#file = platform.state.file({ name: 'losses.json' });
    const known = this.#file.isInUse ? this.#file.readJson((json) => stored.parse(json)).value : undefined;
    this.#stored = known ?? { losses: [] };
  }

  list(): DiskMoveLoss[] {
    return this.#open().map(({ move: _move, ...rest }) => rest);
  }

  /** Records the items that a move has lost. The record is on disk when the call returns. */
  add(move: string, items: readonly LostItem[]): void {
    if (items.length === 0) return;
    const losses = structuredClone(this.#open());
    for (const { kind, service, name } of items) {
      const known = losses.find((each) => each.move === move && each.kind === kind && each.service === service);
      if (known === undefined) losses.push({ move, kind, service, names: [name], count: 1 });
      else if (!known.names.includes(name)) {
        known.count += 1;
        if (known.names.length < NAMES_MAX) known.names.push(name);
      }
    }
    this.#save({ ...this.#stored, losses });
  }

  requestScrub(move: string): void {
    this.#save({ ...this.#stored, unscrubbedMove: move });
  }

  /**
   * Runs the scrub that a move has requested, if any. A scrub copies the missing chunks from other nodes, and names the
   * files of which no copy is left.
   */
  async scrubIfRequested(): Promise<void> {
    const { api, signal } = this.#platform;
    const move = this.#stored.unscrubbedMove;
    if (move === undefined) return;
    let names: readonly string[] = [];
    for await (const { unavailable } of api.stream('objects.scrub', {}, { signal })) names = unavailable;
    this.add(
      move,
      names.map((name) => ({ kind: 'object', name })),
    );
    this.#save({ losses: this.#stored.losses });
  }

  problems(): readonly Problem[] {
    return this.#open().map((each): Problem => {
      const { kind, service } = each;
      const restore = kind === 'file' ? this.#platform.restoreAdvice(service ?? '', 'damaged') : undefined;
      const other = restore === undefined ? '' : advise`To get those files back, ${restore}. `;
      return {
        code: CODE,
        severity: kind === 'file' || kind === 'object' ? 'critical' : 'notice',
        subject: this.#riskOf(each),
        risks: [this.#riskOf(each)],
        text: describeLoss(each),
        ...advise`${other}Do not use the old disk again. To end this report, run ${acceptance(CODE)}.`,
      };
    });
  }

  #open(): StoredLoss[] {
    const accepted = this.#stored.losses.length === 0 ? [] : acceptedRisks(this.#platform, CODE);
    return this.#stored.losses.filter((each) => !accepted.includes(this.#riskOf(each)));
  }

  /**
   * Returns the key under which the owner accepts a loss. It includes the count, so that an acceptance does not cover
   * what the same move loses later.
   */
  #riskOf({ move, kind, service = '', count }: StoredLoss): string {
    return `${move} ${kind} ${service} ${String(count)}`;
  }

  #save(next: Stored): void {
    this.#file.writeJson(next);
    this.#stored = next;
  }
}
