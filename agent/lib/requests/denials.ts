/**
 * The requests that a person has denied. The mesh log has no reason for an admin's denial, and does not keep the text of
 * a denied transaction, so the node that took the denial stores both for a day. They are not signed.
 */
import * as z from 'zod';
import { unpack } from '#agent/platform/codec/payload.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';

/** The prefix of the notes, relative to the feature `approvals`. Remote devices cannot read them. */
export const DENIAL_KEYS = 'trusted/denials/';
const NOTES = `approvals/${DENIAL_KEYS}`;

const denialNote = z.object({
  /** Set for an admin's denial, which the mesh log records as a cancellation. A vote has its reason in the log. */
  reason: z.string().max(APPROVAL_LIMITS.reasonBytesMax).optional(),
  /** Only for a store transaction. It has no arguments of commands, so every role may read it. */
  summary: z.string().optional(),
});
export type DenialNote = z.output<typeof denialNote>;

function noteOn({ node }: Pick<Platform, 'node'>, request: string): DenialNote | undefined {
  const bytes = node.store.local.get(NOTES + request)?.value;
  try {
    return bytes && denialNote.parse(unpack(bytes));
  } catch {
    // Any member that may start work can write such a key.
    return undefined;
  }
}

/** Returns undefined if the mesh log no longer has the request. */
function viewOf({ node }: Platform, request: string): CommandView | undefined {
  try {
    return node.highRiskRequest(request);
  } catch (error) {
    return ignoreFault(error);
  }
}

/** Adds `denial` to a request that a person has denied. The mesh log alone decides whether it was denied, and by whom. */
export function withDenial(platform: Pick<Platform, 'node'>, view: CommandView): CommandView {
  const note = view.phase === 'vetoed' ? noteOn(platform, view.id) : undefined;
  const vote = view.decisions.find(({ approves }) => !approves);
  const by = view.cancelledBy ?? vote?.name;
  const reason = view.cancelledBy === null ? vote?.why : note?.reason;
  if (note === undefined || by === undefined || reason === undefined) return view;
  const summary = view.operation === 'store-write' ? (note.summary ?? view.summary) : view.summary;
  return { ...view, summary, denial: { by, reason } };
}

/** Returns this caller's requests that were denied within the last day. Those made without a key belong to their node. */
export function denialsFor(platform: Platform, caller: Principal): readonly CommandView[] {
  const isOwn = ({ requester, by }: CommandView): boolean =>
    caller.key === undefined ? requester === undefined && by.aid === caller.node : requester === caller.name;
  return platform.node.store.local
    .list(NOTES)
    .entries.flatMap(({ key }) => viewOf(platform, key.slice(NOTES.length)) ?? [])
    .filter(isOwn)
    .map((view) => withDenial(platform, view))
    .filter(({ denial }) => denial !== undefined)
    .toSorted((a, b) => b.entries.request - a.entries.request);
}
