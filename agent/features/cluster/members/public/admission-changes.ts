/** The changes that let a machine in, or keep it out. */
import * as z from 'zod';
import { findNode } from '#agent/cli/find-node.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { formatDuration, formatRelative } from '#core/terminal/duration.ts';
import { parseFingerprint } from '#mesh/hcth/identity-text.ts';
import { remoteInvitationWarning } from '#mesh/node/relay/invitation-advice.ts';
import type { AdmissionRequest } from '#mesh/node/state/views.ts';
import { checkInvitation, checkWaiting, checkWritable } from './admission-checks.ts';
import { denyInput, inviteInput, revokeInvitationInput } from './admission-inputs.ts';
import { planDeparture } from './departure-plan.ts';
import { errors } from './errors.ts';
import { closeForGood, ifCopied } from './end-membership.ts';

const fingerprint = z.string().max(64);

const CHECK_PUBLIC_ADDRESS = 'Before the device leaves, check the public address with `robonet doctor`.';

const machineText = (machine: AdmissionRequest): string =>
  `${machine.name} (${machine.fingerprint}) at ${machine.address}`;

export const invite = defineChange({
  name: 'members.invite',
  summary: 'Create an invitation.',
  method: 'invite',
  input: inviteInput,
  isDirect: true,
  async plan({ uses, role, remote, expiresInMs }, { api }) {
    await checkWritable(api);
    const who = `${String(uses)} ${remote === true ? 'remote device' : role}${uses === 1 ? '' : 's'}`;
    return { steps: [`create an invitation for ${who}, valid for ${formatDuration(expiresInMs)}`], resolved: null };
  },
  async run(_, { input, callApproved }) {
    const { request: _request, ...invitation } = await callApproved('invite', input);
    const { token, tokenId, meshName, uses, role, expiresAt } = invitation;
    const advice = input.remote === true ? [remoteInvitationWarning(token) ?? CHECK_PUBLIC_ADDRESS] : [];
    const joinsAs = input.remote === true ? 'remote device' : `role ${role}`;
    const expiry = `${formatRelative(expiresAt, systemClock.wall())} (${formatTimestamp(expiresAt)})`;
    return {
      message: token,
      hints: [
        ...advice,
        `invitation ${tokenId} to ${meshName}: ${String(uses)} use${uses === 1 ? '' : 's'}, ${joinsAs}, expires ${expiry}`,
        'Keep it secret. On the new machine, run `robonet join --token-file FILE` (or pipe it to `--token-file -`).',
      ],
      result: invitation,
    };
  },
});

export const revokeInvitation = defineChange({
  name: 'members.revoke-invitation',
  summary: 'Revoke an invitation.',
  method: 'revoke-invitation',
  input: revokeInvitationInput,
  isDirect: true,
  async plan({ tokenId }, { api }) {
    await checkInvitation(api, tokenId);
    return { steps: [`revoke the invitation ${tokenId}`], resolved: null };
  },
  async run(_, { input, api }) {
    await api.call('revoke-invitation', input);
    return { message: `Revoked the invitation ${input.tokenId}.`, result: input };
  },
});

export const admitMachine = defineChange({
  name: 'members.admit',
  summary: 'Admit a waiting machine.',
  method: 'approve',
  input: z.strictObject({ fingerprint }),
  isDirect: true,
  async plan(input, { api }) {
    checkWaiting(await checkWritable(api), input.fingerprint, true);
    return { steps: [`approve the machine with fingerprint ${input.fingerprint}`], resolved: null };
  },
  async run(_, { input, api }) {
    const request = await api.call('approve', input);
    return { message: `${machineText(request)} is approved.`, result: { request } };
  },
});

export const admitSuccessor = defineChange({
  name: 'members.admit-successor',
  summary: 'Admit a waiting machine, and close the identity of the member that it replaces.',
  method: 'approve',
  lossError: errors.nodeHasOnlyCopies,
  input: z.strictObject({ fingerprint, replaces: nodeReference, ifCopied }),
  async plan(input, { api }) {
    const former = findNode(await api.call('status', {}), input.replaces);
    const { acceptance, ...departure } = await planDeparture(api, 'close', former, input);
    const status = await checkWritable(api);
    checkWaiting(status, input.fingerprint, true);
    const machine = status.requests.find((each) => each.fingerprint === parseFingerprint(input.fingerprint));
    const needsVoters = status.nodes.filter(({ voter }) => voter).length > 1;
    return {
      steps: [
        `approve the machine with fingerprint ${input.fingerprint}`,
        `permanently close the identity of ${former.name}, which it replaces`,
      ],
      ...departure,
      resolved: { former, acceptance, closesFirstFor: needsVoters ? machine?.aid : undefined },
    };
  },
  async run({ former, acceptance, closesFirstFor }, context) {
    const { api, input } = context;
    // With several voters, closing the old identity needs their approval before the new machine is admitted.
    if (closesFirstFor !== undefined) await closeForGood(former, closesFirstFor, acceptance, context);
    const closing = closesFirstFor === undefined && { replaces: input.replaces, ...acceptance };
    const request = await api.call('approve', { fingerprint: input.fingerprint, ...closing });
    return {
      message: `${machineText(request)} is approved.`,
      details: [`The old identity of ${former.name} is permanently closed.`],
      result: { request },
    };
  },
});

export const denyMachine = defineChange({
  name: 'members.deny',
  summary: 'Refuse a waiting machine.',
  method: 'deny',
  input: denyInput,
  isDirect: true,
  async plan(input, { api }) {
    checkWaiting(await api.call('status', {}), input.fingerprint, false);
    return { steps: [`deny the machine with fingerprint ${input.fingerprint} and record the attempt`], resolved: null };
  },
  async run(_, { input, api }) {
    const request = await api.call('deny', input);
    return { message: `${machineText(request)} is denied; the attempt is recorded.`, result: { request } };
  },
});
