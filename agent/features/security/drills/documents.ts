import { documentOf } from '#agent/platform/documents/shared.ts';
import { plan, report } from './contract.ts';

export const documents = {
  'drill-plan': documentOf('drill-plan', plan.shape).describe(
    '`drill kill-leader`, `split` and `slow-disk` with `--dry-run`',
  ),
  'drill-report': documentOf('drill-report', report.shape).describe('`drill kill-leader`, `split`, `slow-disk`'),
} as const;
