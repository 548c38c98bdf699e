import { clientFor } from '#agent/cli/connection.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { printable } from '#core/terminal/table.ts';
import { versionRefusal } from '#mesh/ledger/entry-versions.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { GRANTS, RIGHTS_POLICIES } from '#mesh/wire/access-names.ts';

/** `robonet node verify NODE`. */
export async function verify(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const status = await client.call('status', {}, { signal });
  requireRightsEntries(status);
  const { aid, name, fingerprint, access } = findNode(status, invocation.argument(0) ?? '');
  if (!status.self.voter && status.self.access?.admission !== 'verified')
    throw new Fault('RN-MESH-030', `${status.self.name} is not verified itself`, {
      next: `Run \`robonet node verify ${name}\` on a verified member or a voter.`,
    });
  if (access?.suspended != null)
    throw new Fault('RN-MESH-030', `${name} cannot be verified: ${access.remedy ?? access.suspended}`);
  if (invocation.flag('dryRun')) {
    await client.call('access.verify', { node: aid, dryRun: true }, { signal });
    return sayWould(context, `verify ${printable(name)} (${fingerprint})`);
  }
  output.document('node-verified', { node: await client.call('access.verify', { node: aid }, { signal }) });
  output.line(`${printable(name)} (${fingerprint}) is verified.`);
  if ((await client.call('policy', {}, { signal })).rights === 'strict')
    output.note('the strict policy still ties its rights to its trust level');
  return undefined;
}

/** `robonet node allow NODE DATA`. */
export async function allow(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const typed = (invocation.argument(1) ?? '').trim();
  const grants = typed === 'nothing' ? [] : [...new Set(typed.split(',').map((word) => oneOf(word.trim(), GRANTS)))];
  const client = clientFor(invocation);
  const status = await client.call('status', {}, { signal });
  requireRightsEntries(status);
  const { aid, name, fingerprint } = findNode(status, invocation.argument(0) ?? '');
  if (grants.length > 0 && (await client.call('policy', {}, { signal })).rights === 'strict')
    throw new Fault('RN-MESH-030', 'the strict policy ties all rights to trust', {
      next: 'First run `robonet policy rights admission`.',
    });
  const outcome = `${printable(name)} ${grants.length === 0 ? 'receives sensitive data only by earned trust' : `may receive ${grants.join(', ')} regardless of its trust`}`;
  if (invocation.flag('dryRun')) return sayWould(context, `request approval that ${outcome}`);
  await approved(client, await client.call('access.allow', { node: aid, grants }, { signal }), context);
  output.document('node-allowed', { node: { aid, name, fingerprint }, grants });
  output.line(`${outcome}.`);
  return undefined;
}

/** `robonet policy rights POLICY`. */
export async function setPolicy(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const rights = oneOf(invocation.argument(0) ?? '', RIGHTS_POLICIES);
  const client = clientFor(invocation);
  requireRightsEntries(await client.call('status', {}, { signal }));
  const outcome =
    rights === 'strict'
      ? 'all rights follow the trust level'
      : 'verified and invited members have their rights at once';
  if (invocation.flag('dryRun')) return sayWould(context, `request approval that ${outcome}`);
  await approved(client, await client.call('access.policy', { rights }, { signal }), context);
  output.document('rights-policy', { rights });
  output.line(`From now on ${outcome}.`);
  return undefined;
}

function requireRightsEntries({ mesh }: Pick<StatusView, 'mesh'>): void {
  if (mesh === null) throw new Fault('RN-MESH-005', 'this node belongs to no mesh');
  const refusal = versionRefusal(mesh.version ?? 1, 2, 'changing rights');
  if (refusal !== undefined) throw new Fault(refusal.code, refusal.text);
}

function oneOf<Word extends string>(typed: string, words: readonly Word[]): Word {
  const word = words.find((candidate) => candidate === typed);
  if (word !== undefined) return word;
  const suggestion = nearest(typed, words);
  throw new Fault(
    'RN-CLI-001',
    `'${printable(typed)}' is not one of ${words.join(', ')}${suggestion === undefined ? '' : `; did you mean ${suggestion}?`}`,
  );
}
