import { documentOf } from '#agent/platform/documents/shared.ts';
import { contract } from './contract.ts';

const { api } = contract;

export const documents = {
  top: documentOf('top', api['metrics.current'].output.shape).describe('`top`'),
  metrics: documentOf('metrics', api['metrics.history'].output.shape).describe('`metrics`'),
  'prometheus-endpoint': documentOf('prometheus-endpoint', api['metrics.endpoint'].output.shape).describe(
    '`prometheus enable`, `disable`, `status`',
  ),
  'metrics-cost': documentOf('metrics-cost', api['metrics.cost'].output.shape).describe('`metrics --cost`'),
  'metrics-prometheus': documentOf('metrics-prometheus', api['metrics.prometheus'].output.shape).describe(
    '`metrics --prometheus`',
  ),
} as const;
