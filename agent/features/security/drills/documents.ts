import { documentOf } from '#agent/platform/documents/shared.ts';
import { report } from './contract.ts';

export const documents = {
  'drill-report': documentOf('drill-report', report.shape).describe(
    '`drill kill-leader`, `split`, `slow-disk`, `sentinel`, `copied-key`',
  ),
} as const;
