/** Accounts for changes of services: in the timeline, to Sentinel, and by undoing them. */
import type { Api, ParsedInputOf } from '#agent/platform/contract.ts';
import type { Principal } from '#agent/platform/principal.ts';
import { REVERT_LISTED_MAX, type RevertReport } from '#agent/platform/revert.ts';
import { isFault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import type { ServiceSpec } from './contract.ts';
import { type Change, reversalOf } from './history.ts';
import type { Parts } from './parts.ts';
import { subjectOf } from './permissions.ts';
import { KEYS } from './records.ts';
import type { Registry } from './registry.ts';
import { versionOf } from './versions.ts';

/** Follows the store, because a change that needs approval takes effect after its request. Returns the unsubscribe function. */
export function watchChanges(parts: Parts): () => void {
  const { local } = parts.records.histories;
  let seen = local.list('').revision;
  return parts.platform.store.onChange(KEYS.histories, () => {
    const { entries, revision } = local.list('');
    for (const entry of entries) if (entry.revision > seen) account(parts, entry.key, entry.value.at(-1));
    seen = revision;
  });
}

function account({ platform }: Parts, name: string, change: Change | undefined): void {
  if (change?.author === undefined) return;
  const { authority, activity, members, clock } = platform;
  const { author, action, spec } = change;
  if (author.node === members.self().aid) {
    const state = spec === null ? '' : ` (version ${versionOf(spec).slice(0, 7)}, replicas: ${String(spec.replicas)})`;
    authority.record(author, {
      code: 'SERVICE_CHANGED',
      text: `service ${name}${state} was ${action === 'undone' ? 'reverted' : action}`,
      data: { service: name },
    });
  } else if (Math.abs(clock.now().wall - author.at) < MINUTE && authority.rightsOf(author, subjectOf(name, spec)).isVerified) {
    activity.record(author.node, 'services', { operator: author.key === undefined ? undefined : author.name });
  }
}

export async function revertNode(
  { records }: Parts,
  registry: Registry,
  { node, since, dryRun }: ParsedInputOf<Api['services.revert-node']>,
  by: Principal,
): Promise<RevertReport> {
  const changes: RevertReport['changes'] = [];
  const skips: RevertReport['skips'] = [];
  const revert = async (name: string, spec: ServiceSpec | null): Promise<void> => {
    const current = records.definitions.local.get(name);
    if (spec === null) {
      if (current === undefined) return;
      if (!dryRun) await registry.remove(name, by, 'undone');
      return void changes.push({ name, action: 'stop it' });
    }
    const request = { name, spec, ifRevision: current?.revision ?? 0, skipPlacement: true, action: 'undone' } as const;
    const { change, diff, needsApproval } = await registry.apply({ ...request, dryRun: true }, by);
    const command = current === undefined ? `robonet service restore ${name}` : `robonet service update ${name} --rollback`;
    if (needsApproval) return void skips.push({ name, reason: `its grant needs approval again; run \`${command}\`` });
    if (change === 'unchanged') return;
    if (!dryRun) await registry.apply(request, by);
    changes.push({ name, action: current === undefined ? 'restore it' : `change ${diff.map((line) => line.split(':')[0]).join(', ')} back` });
  };
  const reversals = (await records.histories.list('')).entries.map(({ key: name, value }) => ({ name, ...reversalOf(value, node, since) }));
  // Stopping comes first, to make room for the services that return.
  for (const reversal of reversals.sort((a, b) => Number('spec' in b && b.spec === null) - Number('spec' in a && a.spec === null))) {
    const { name } = reversal;
    if (reversal.kind === 'impossible') skips.push({ name, reason: reversal.why });
    if (reversal.kind !== 'revert') continue;
    await revert(name, reversal.spec).catch((error: unknown) => {
      if (!isFault(error)) throw error;
      skips.push({ name, reason: error.message });
    });
  }
  return {
    what: 'services',
    reverted: changes.length,
    skipped: skips.length,
    changes: changes.slice(0, REVERT_LISTED_MAX),
    skips: skips.slice(0, REVERT_LISTED_MAX),
  };
}
