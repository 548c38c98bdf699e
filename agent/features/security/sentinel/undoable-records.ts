/** Records changes to the store keys that features declare as `undoable`, and reverts them. */
import { isDeepStrictEqual } from 'node:util';
import { pack, unpack } from '#agent/platform/codec/payload.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { revertReport, type RevertReport, type RevertRequest } from '#agent/platform/contract/revert.ts';
import { USE_ADMIN_KEY } from '#agent/platform/policy/touches.ts';
import { type Prepare, UndoLog } from '#agent/platform/definitions/undo-log.ts';
import type { Feature, Platform, UndoableKeys } from '#agent/platform/feature.ts';
import type { Requester } from '#agent/platform/store/requesters.ts';
import { KV_OPERATOR_KEY } from '#agent/platform/store/store-quotas.ts';
import { MINUTE } from '#core/time/time.ts';
import type { AppliedChange } from '#mesh/store/types.ts';

/** An unverified change counts as its writer's activity only if it is younger than this when this node sees it. */
const RECENT_MS = 5 * MINUTE;
const OWN_AGENT: Requester = { name: 'its agent', isVerified: false };

/** A feature's group of undoable keys. Its `prefix` includes the feature's name. */
type Kind = UndoableKeys & { readonly feature: Feature };

export class UndoableRecords {
  readonly kinds: readonly Kind[];
  readonly #platform: Platform;
  readonly #unsubscribe: () => void;
  /** The undo log. It is undefined until an undoable key changes, so that a node that uses none has no database. */
  #log: Promise<UndoLog> | undefined;

  constructor(platform: Platform) {
    const { features, health, store } = platform;
    this.#platform = platform;
    this.kinds = features.flatMap((feature) =>
      (feature.undoable ?? []).map((keys) => ({ ...keys, feature, prefix: `${feature.name}/${keys.prefix}` })),
    );
    const opening = health.loop('opening the earlier records');
    let seen = 0;
    const check = (): void => {
      if (this.#log !== undefined) return;
      const changes = store.raw.storedChanges('', seen);
      seen = changes.at(-1)?.revision ?? 0;
      const hasRequester = changes.some(({ key }) => key === KV_OPERATOR_KEY);
      const kinds = changes.flatMap(({ key }) => this.#kindOf(key) ?? []);
      if (kinds.some(({ hasRoutineWrites }) => hasRequester || hasRoutineWrites !== true))
        opening.runUntilDone(() => this.#open());
    };
    this.#unsubscribe = store.raw.onChange('', check);
    check();
  }

  async revert(kind: Kind, request: RevertRequest, by: Principal): Promise<RevertReport> {
    const { prefix, what, isPartial } = kind;
    // A revert bypasses the checks with which a feature guards these keys, so it needs an admin.
    const mayRevert = this.#platform.authority.actsAsAdmin(by);
    const platform = this.#platform.platformOf(kind.feature).as(by);
    const prepare: Prepare = async ({ earlier, current, ...rest }) => {
      const values = { earlier: earlier && unpack(earlier), current: current && unpack(current.subarray()) };
      const { reversalOf } = (await kind.rules?.()) ?? {};
      const reversal = await reversalOf?.(platform, { ...rest, ...values });
      const { name = rest.key || what, value = values.earlier } = reversal ?? {};
      if (isDeepStrictEqual(value, values.current)) return undefined;
      const action = reversal?.action ?? (earlier === null ? 'remove it' : 'restore it');
      return { name, action, value: value === null ? null : pack(value) };
    };
    const keys = { prefix, what, isPartial, prepare, store: platform.store.raw };
    const report = await (await this.#open()).revert(keys, { ...request, dryRun: request.dryRun || !mayRevert }, by);
    if (mayRevert || report.reverted === 0) return report;
    return revertReport(what, [], report.skips, [{ name: what, reason: `they need an admin. ${USE_ADMIN_KEY.next}` }]);
  }

  async close(): Promise<void> {
    this.#unsubscribe();
    const log = await this.#log?.catch(() => undefined); // its loop has reported it
    log?.close();
  }

  #open(): Promise<UndoLog> {
    this.#log ??= UndoLog.open(this.#platform, {
      prefix: '',
      what: 'records',
      includes: (key) => this.#kindOf(key) !== undefined,
      attribute: (change, requester) => this.#attribute(change, requester),
    }).catch((error: unknown) => {
      this.#log = undefined;
      throw error;
    });
    return this.#log;
  }

  #attribute({ key, writer }: AppliedChange, requester: Requester | undefined): Requester | undefined {
    const { activity, clock } = this.#platform;
    if (requester === undefined) return this.#kindOf(key)?.hasRoutineWrites === true ? undefined : OWN_AGENT;
    // These writes have no kind of activity of their own, and count as `services`.
    if (requester.isVerified || clock.wall() - (requester.at ?? 0) < RECENT_MS)
      activity.record(writer, 'services', { operator: requester.name ?? undefined });
    return requester;
  }

  #kindOf(key: string): Kind | undefined {
    return this.kinds.find(({ prefix }) => key.startsWith(prefix));
  }
}
