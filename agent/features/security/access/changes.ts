import * as z from 'zod';
import { findNode } from '#agent/cli/find-node.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { printable } from '#core/terminal/table.ts';
import { ADMISSION_MODES } from '#mesh/admission/roles.ts';
import { versionRefusal } from '#mesh/ledger/entry-versions.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { GRANTS, RIGHTS_POLICIES } from '#mesh/wire/access-names.ts';
import { addOperator, revokeOperator } from './public/operator-changes.ts';
import { drillApproval, setAdmission, setQuorum } from './policy-changes.ts';

export const verifyNode = defineChange({
  name: 'access.verify',
  summary: 'Record that a member is your own machine.',
  method: 'access.verify',
  input: z.strictObject({ node: nodeReference }),
  async plan(input, { api }) {
    const status = await api.call('status', {});
    requireRightsEntries(status);
    const { aid, name, fingerprint, access } = findNode(status, input.node);
    if (!status.self.voter && status.self.access?.admission !== 'verified')
      throw new Fault(ERROR_CODE.nodeNotPermitted, `${status.self.name} is not verified itself`, {
        next: inTerminal(`Run \`robonet node verify ${name}\` on a verified member or a voter.`),
      });
    if (access?.suspended != null)
      throw new Fault(ERROR_CODE.nodeNotPermitted, `${name} cannot be verified: ${access.remedy ?? access.suspended}`);
    await api.call('access.verify', { node: aid, dryRun: true });
    return { steps: [`verify ${name} (${fingerprint})`], resolved: { aid, name, fingerprint } };
  },
  async run({ aid, name, fingerprint }, { api }) {
    const node = await api.call('access.verify', { node: aid });
    const isStrict = (await api.call('policy', {})).rights === 'strict';
    return {
      message: `${name} (${fingerprint}) is verified.`,
      hints: isStrict ? ['the strict policy still ties its rights to its trust level'] : [],
      result: { node },
    };
  },
});

const grantText = (name: string, grants: readonly string[]): string =>
  grants.length === 0
    ? `${name} receives sensitive data only by earned trust`
    : `${name} may receive ${grants.join(', ')} regardless of its trust`;

export const allowNode = defineChange({
  name: 'access.allow',
  summary: 'Let a member receive sensitive data regardless of its trust.',
  method: 'access.allow',
  input: z.strictObject({ node: nodeReference, grants: z.array(z.enum(GRANTS)) }),
  async plan({ node, grants }, { api }) {
    const status = await api.call('status', {});
    requireRightsEntries(status);
    const { aid, name, fingerprint } = findNode(status, node);
    if (grants.length > 0 && (await api.call('policy', {})).rights === 'strict')
      throw new Fault(ERROR_CODE.nodeNotPermitted, 'the strict policy ties all rights to trust', {
        next: inTerminal('First run `robonet policy rights admission`.'),
      });
    return { steps: [`request approval that ${grantText(name, grants)}`], resolved: { aid, name, fingerprint } };
  },
  async run(node, { input: { grants }, callApproved }) {
    await callApproved('access.allow', { node: node.aid, grants });
    return { message: `${grantText(node.name, grants)}.`, result: { node, grants } };
  },
});

const POLICY_TEXTS = {
  strict: 'all rights follow the trust level',
  admission: 'verified and invited members have their rights at once',
};

export const setRightsPolicy = defineChange({
  name: 'access.policy',
  summary: 'Choose whether rights follow admission or trust.',
  method: 'access.policy',
  input: z.strictObject({ rights: z.enum(RIGHTS_POLICIES) }),
  async plan({ rights }, { api }) {
    requireRightsEntries(await api.call('status', {}));
    return { steps: [`request approval that ${POLICY_TEXTS[rights]}`], resolved: null };
  },
  async run(_, { input, callApproved }) {
    await callApproved('access.policy', input);
    return { message: `From now on ${POLICY_TEXTS[input.rights]}.`, result: input };
  },
});

export const changes = [
  verifyNode,
  allowNode,
  setRightsPolicy,
  setQuorum,
  setAdmission,
  drillApproval,
  addOperator,
  revokeOperator,
];

/** Reads a list such as `prompts,audio`, or the word `nothing`. */
export function grantsIn(typed: string): (typeof GRANTS)[number][] {
  if (typed.trim() === 'nothing') return [];
  return [...new Set(typed.split(',').map((word) => oneOf(word.trim(), GRANTS)))];
}

export const policyNamed = (typed: string): (typeof RIGHTS_POLICIES)[number] => oneOf(typed, RIGHTS_POLICIES);

export const admissionNamed = (typed: string): (typeof ADMISSION_MODES)[number] => oneOf(typed, ADMISSION_MODES);

function requireRightsEntries({ mesh }: Pick<StatusView, 'mesh'>): void {
  if (mesh === null) throw new Fault(ERROR_CODE.notInMesh, 'this node belongs to no mesh');
  const refusal = versionRefusal(mesh.version ?? 1, 2, 'changing rights');
  if (refusal !== undefined) throw new Fault(refusal.code, refusal.text);
}

function oneOf<Word extends string>(typed: string, words: readonly Word[]): Word {
  const word = words.find((candidate) => candidate === typed);
  if (word !== undefined) return word;
  const suggestion = nearest(typed, words);
  throw new Fault(
    ERROR_CODE.invalidCommandLine,
    `'${printable(typed)}' is not one of ${words.join(', ')}${suggestion === undefined ? '' : `; did you mean ${suggestion}?`}`,
  );
}
