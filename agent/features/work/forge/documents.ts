import { documentOf } from '#agent/platform/documents/shared.ts';
import { answer, batchItem, endpointView, strikerList, strikerView, usageReport, verdict } from './contract.ts';

export const documents = {
  striker: documentOf('striker', strikerView.shape).describe('`forge add`, `forge serve`, `forge remove`'),
  strikers: documentOf('strikers', strikerList.shape).describe('`forge list`'),
  'forge-answer': documentOf('forge-answer', answer.shape).describe('`forge ask`'),
  'forge-verdict': documentOf('forge-verdict', verdict.shape).describe('`forge ask --jury`'),
  'forge-item': documentOf('forge-item', batchItem.shape).describe('`forge batch`, one for each prompt'),
  'forge-usage': documentOf('forge-usage', usageReport.shape).describe('`forge usage`'),
  'forge-api': documentOf('forge-api', endpointView.shape).describe('`forge api`'),
} as const;
