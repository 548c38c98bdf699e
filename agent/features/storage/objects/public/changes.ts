import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { formatLimit } from '#core/terminal/duration.ts';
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
    steps: [`keep old versions in ${folder}/ for ${keepMs === null ? 'the default time' : formatLimit(keepMs)}`],
    resolved: null,
  }),
  async run(_, { api, input, callApproved }) {
    await callApproved('objects.set-retention', input);
    return { message: '', result: await api.call('objects.retention', {}) };
  },
});

export const changes = [freeSpace, setRetention];
