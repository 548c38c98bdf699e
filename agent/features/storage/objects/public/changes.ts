import { retentionStep } from './retention-text.ts';
import * as z from 'zod';
import { defineChange, methodChange } from '#agent/platform/changes/change.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { formatBytes } from '#core/terminal/size.ts';

const kind = z.enum(['old-versions', 'purged', 'uploads']);
type Kind = z.output<typeof kind>;

interface Amount {
  readonly versions: number;
  readonly bytes: number;
}

const NOUNS = { 'old-versions': 'old version', purged: 'purged version', uploads: 'upload record' };

const amountText = (what: Kind, { versions, bytes }: Amount): string =>
  `${counted(versions, NOUNS[what])} (${formatBytes(bytes)})`;

export const freeSpace = defineChange({
  name: 'objects.prune',
  summary: 'Free old versions, purged versions or unfinished uploads for good.',
  method: 'objects.free',
  input: z.strictObject({
    kinds: z.array(kind).min(1).describe('each is a request of its own, so a button names only one'),
    name: z.string().default('').describe('an object or folder; empty for the whole store'),
    reason: z.string().optional(),
  }),
  async plan({ kinds, name }, { api }) {
    const steps: string[] = [];
    let deletesVersions = false;
    for (const what of kinds) {
      const amount = await api.call('objects.free', { what, name, dryRun: true });
      steps.push(`free ${amountText(what, amount)}`);
      deletesVersions ||= what !== 'uploads' && amount.versions > 0;
    }
    const warnings = deletesVersions ? ['Only a backup can then bring these versions back.'] : [];
    return { steps, warnings, comparedBy: kinds, resolved: null };
  },
  async run(_, { input: { kinds, name, reason }, callApproved }) {
    const total = { versions: 0, bytes: 0 };
    const lines: string[] = [];
    for (const what of kinds) {
      const amount = await callApproved('objects.free', { what, name, reason });
      total.versions += amount.versions;
      total.bytes += amount.bytes;
      lines.push(`freed ${amountText(what, amount)}`);
    }
    return { message: '', details: lines, result: total };
  },
});

const FREE_UNREFERENCED = { name: 'objects.free-unreferenced', input: {} };

export const freeUnreferenced = defineChange({
  name: 'objects.prune-unreferenced',
  summary: 'Delete the data that no known stored file uses.',
  method: 'approvals.request',
  input: z.strictObject({ reason: z.string().optional() }),
  async plan({ reason }, { api }) {
    const status = await api.call('objects.status', {});
    const holders = status.nodes.filter(({ state, unreferencedBytes }) => state !== 'offline' && unreferencedBytes > 0);
    const nodes = holders.map(({ aid }) => aid);
    const bytes = holders.reduce((sum, node) => sum + node.unreferencedBytes, 0);
    if (nodes.length === 0) return { steps: [], resolved: { nodes, bytes } };
    const operation = { ...FREE_UNREFERENCED, nodes, reason };
    return {
      steps: [`delete ${formatBytes(bytes)} of unreferenced data on ${holders.map(({ name }) => name).join(', ')}`],
      approval: await api.call('approvals.preview', { kind: 'operation', operation }),
      resolved: { nodes, bytes },
    };
  },
  async run({ nodes, bytes }, { input: { reason }, callApproved }) {
    if (nodes.length > 0) await callApproved('approvals.request', { ...FREE_UNREFERENCED, nodes, reason });
    return { message: `freed ${formatBytes(bytes)} of unreferenced data`, result: { versions: 0, bytes } };
  },
});

export const rebuildIndex = methodChange({
  method: 'objects.rebuild',
  summary: "Try to complete this node's index of the file store.",
  steps: ({ complete, objects }, { acceptLoss = false }) =>
    complete || !acceptLoss ? [] : [`declare the index complete with ${counted(objects, 'object')}`],
  outcome({ complete, waitingFor, objects }) {
    if (complete) return { message: `the index is complete, with ${counted(objects, 'object')}` };
    const cause = waitingFor.length > 0 ? `it waits for ${waitingFor.join(', ')}` : 'no node has a complete copy';
    return {
      message: `the index is incomplete, with ${objects} objects so far: ${cause}`,
      hints: ['to continue with these objects only, add --accept-loss; no data is deleted'],
      hasFailed: true,
    };
  },
});

export const setRetention = defineChange({
  name: 'objects.set-retention',
  summary: 'Set how long a top-level folder keeps old versions.',
  method: 'objects.set-retention',
  input: z.strictObject({
    folder: z.string(),
    keepMs: z.number().nullable().describe('null for the default'),
    reason: z.string().optional(),
  }),
  isDirect: true,
  plan: ({ folder, keepMs }) => ({
    steps: [retentionStep(folder, keepMs)],
    resolved: null,
  }),
  async run(_, { api, input, callApproved }) {
    await callApproved('objects.set-retention', input);
    return { message: '', result: await api.call('objects.retention', {}) };
  },
});
