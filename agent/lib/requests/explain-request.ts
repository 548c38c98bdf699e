/** Completes the description of a waiting request from this node's copy of its transaction. */
import type { Effect, WriteRule } from '#agent/platform/contract/request-text.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { describeOnlyCopies, mayBeOnlyCopy } from '#agent/platform/workloads/holdings.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { decodeRequestEntry } from '#mesh/approvals/request.ts';
import { readWords } from '#mesh/approvals/word-args.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { stagedKey, stagedWrites } from '#mesh/store/approved.ts';
import { withDenial } from './denials.ts';
import { type ApproverView, effectsOf, featureOf, summarize, unexplained } from './effects.ts';
import type { Write } from '#mesh/store/types.ts';

type Approver = Pick<Platform, 'node' | 'features' | 'members' | 'workloads' | 'platformOf'>;

/**
 * The longest wait for the list of what a node holds. A node that does not respond must not delay `status` or its own
 * ban.
 */
const HOLDINGS_MS = 1_000;
const REMOVALS = ['member-leave', 'member-remove', 'member-close', 'member-bar'];

interface Staged {
  /** The signed arguments, which name the transaction by its digest. */
  readonly words: readonly string[];
  /** The staged transaction, which has not been checked against its digest yet. */
  readonly bytes: Uint8Array | undefined;
}

export function stagedFor({ node }: Pick<Platform, 'node'>, entry: Uint8Array): Staged {
  const order = decodeRequestEntry(createNodeCrypto(), entry)?.order;
  const words = order?.operation === 'store-write' ? (readWords(order.args) ?? []) : [];
  return { words, bytes: node.store.local.get(stagedKey(words[1] ?? ''))?.value };
}

/** Returns the decrypted writes that a request would apply. Undefined if they are missing, replaced or unreadable. */
export function writesOf({ node }: Pick<Platform, 'node'>, entry: Uint8Array): readonly Write[] | undefined {
  const { words, bytes } = stagedFor({ node }, entry);
  const writes = stagedWrites(createNodeCrypto(), words, bytes);
  return writes && node.store.decryptForApproval(writes);
}

export async function explainRequest(approver: Approver, view: CommandView): Promise<CommandView> {
  if (view.phase === 'open' && REMOVALS.includes(view.operation)) return withOnlyCopies(approver, view);
  if (view.operation !== 'store-write' || view.phase !== 'open') return withDenial(approver, view);
  const all = await effectsOfRequest(approver, view.id);
  const effects = all.map(({ danger, text, publicText, hasAppValues, isDetail }) => ({
    danger,
    text,
    ...(publicText !== undefined && { publicText }),
    ...(hasAppValues && { hasAppValues }),
    ...(isDetail && { isDetail }),
  }));
  // An approved transaction is no longer staged.
  const latest = approver.node.highRiskRequest(view.id);
  if (latest.phase !== 'open') return withDenial(approver, latest);
  return { ...view, effects, summary: summarize(all), what: effects.map(({ text }) => text).join('; ') };
}

/**
 * Adds to a removal request's description the data that may exist only on its targets, because an approver may not have
 * seen the requester's warning.
 */
async function withOnlyCopies({ workloads }: Approver, view: CommandView): Promise<CommandView> {
  const warnings = view.targets.map(async ({ aid, name }) => {
    const holdings = await Promise.race([workloads.holdings(aid), systemClock.sleep(HOLDINGS_MS, { ref: false })]);
    if (holdings === undefined) return [`what ${name} holds is not known yet`];
    const copies = holdings.filter(mayBeOnlyCopy);
    return copies.length === 0 ? [] : [describeOnlyCopies(name, copies)];
  });
  const losses = (await Promise.all(warnings)).flat();
  return { ...view, what: [view.what, ...losses].join('; '), grants: [...losses, ...(view.grants ?? [])] };
}

/** A waiting transaction and this node's copy of the store, with the values that their features can decrypt here. */
interface ReadableRequest extends Pick<ApproverView, 'rules' | 'stored'> {
  readonly writes: readonly Write[];
}

/** Returns undefined if the request's writes are missing, replaced or unreadable. */
export async function readRequest(approver: Approver, entry: Uint8Array): Promise<ReadableRequest | undefined> {
  const { node, features } = approver;
  const writes = writesOf({ node }, entry);
  if (writes === undefined) return undefined;
  const touched = new Set(writes.map(featureOf));
  const rules = new Map<string, readonly WriteRule[]>();
  const decrypters = new Map<string, (key: string, value: Uint8Array) => Uint8Array>();
  for (const feature of features) {
    const text = touched.has(feature.name) ? await feature.requestText?.() : undefined;
    if (text !== undefined) rules.set(feature.name, text.rules);
    if (text?.decrypterOf !== undefined)
      decrypters.set(feature.name, await text.decrypterOf(approver.platformOf(feature)));
  }
  const decrypt = (key: string, value: Uint8Array): Uint8Array => {
    const [feature = ''] = key.split('/');
    return decrypters.get(feature)?.(key.slice(feature.length + 1), value) ?? value;
  };
  return {
    rules,
    writes: writes.map((write) =>
      write.kind === 'put' ? { ...write, value: decrypt(write.key, write.value) } : write,
    ),
    stored(key) {
      const value = node.store.local.get(key)?.value;
      return value && decrypt(key, value);
    },
  };
}

export async function effectsOfRequest(approver: Approver, id: string): Promise<readonly Effect[]> {
  const { node, members } = approver;
  const request = await readRequest(approver, await node.approvals.entry(id));
  if (request === undefined) return [unexplained('its content is missing or was replaced')];
  return effectsOf(request.writes, {
    ...request,
    nameOf: (aid) => members.list().find((member) => member.aid === aid)?.name ?? `the unknown node ${aid}`,
  });
}
