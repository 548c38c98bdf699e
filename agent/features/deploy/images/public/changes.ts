import * as z from 'zod';
import { NO_RESTIC_SKILL, REPLICATION_SKILL } from '#agent/features/deploy/volumes/public/support.ts';
import { defineChange, methodChange } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { ImagePin } from '#agent/platform/workloads/container-spec.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { pullImage } from './pull-progress.ts';
import { shortDigest } from './short-digest.ts';

async function nodesLackingPackages(api: ApiCaller): Promise<string[]> {
  const { nodes } = await api.call('status', {});
  const lacking = nodes.filter(
    ({ self, liveness, capabilities }) =>
      (self || liveness === 'up') &&
      capabilities !== null &&
      !capabilities.sleeps &&
      ([CONTAINERS_SKILL, REPLICATION_SKILL].some((skill) => !capabilities.skills.includes(skill)) ||
        capabilities.skills.includes(NO_RESTIC_SKILL)),
  );
  return lacking.map(({ name }) => name);
}

const SETUP = { name: 'images.setup', input: {} } as const;

export const setUpNodes = defineChange({
  name: 'images.setup',
  summary: 'Install Podman, btrfs-progs and restic.',
  method: 'approvals.request',
  input: z.strictObject({
    on: z.array(z.string()).default([]).describe('default: every online node that lacks one and does not sleep'),
    reason: z.string().optional(),
  }),
  async plan({ on, reason }, { api }) {
    const nodes = on.length > 0 ? on : await nodesLackingPackages(api);
    if (nodes.length === 0) return { steps: [], resolved: nodes };
    return {
      steps: [`install Podman, btrfs-progs and restic on ${nodes.join(', ')}`],
      approval: await api.call('approvals.preview', { kind: 'operation', operation: { ...SETUP, nodes, reason } }),
      resolved: nodes,
    };
  },
  async run(lacking, { input: { on, reason }, callApproved }) {
    const nodes = on.length > 0 ? on : lacking;
    if (nodes.length === 0) return { message: 'Every online node that does not sleep has Podman.', result: { nodes } };
    await callApproved('approvals.request', { ...SETUP, nodes, reason });
    return { message: `Podman is installed on ${nodes.join(', ')}.`, result: { nodes } };
  },
});

const describePin = ({ architectures, digest }: ImagePin): string =>
  `for ${architectures.join(', ')} (${shortDigest(digest)})`;

export const pull = defineChange({
  name: 'images.pull',
  summary: 'Fetch the newest image with this name into the mesh.',
  method: 'images.pull',
  input: z.strictObject({ image: z.string() }),
  isDirect: true,
  async plan({ image }, { api }) {
    const pin = await api.call('images.resolve', { image, replace: true });
    return { steps: [`fetch ${image} ${describePin(pin)}`], resolved: null };
  },
  async run(_, context) {
    const { image } = context.input;
    const pin = await pullImage(context.api, image, context, { replace: true });
    return { message: `${image} is in the mesh ${describePin(pin)}.`, result: { name: image, ...pin } };
  },
});

const listImages = (images: readonly { readonly name: string; readonly digest: string }[]): string =>
  images.map(({ name, digest }) => `${name} (${shortDigest(digest)})`).join(', ');

export const pruneImages = methodChange({
  method: 'images.prune',
  summary: 'Remove unused images.',
  steps: (images) => (images.length === 0 ? [] : [`remove ${listImages(images)}`]),
  outcome: (images) => ({ message: `Removed ${listImages(images) || 'no image'}.`, result: { images } }),
});

export const changes = [setUpNodes, pull, pruneImages];
