import { documentOf } from '#agent/platform/documents/shared.ts';
import { contract } from './contract.ts';

const { api } = contract;

export const documents = {
  alerts: documentOf('alerts', api['alerts.list'].output.shape).describe('`alerts`'),
  alert: documentOf('alert', api['alerts.watch'].output.shape).describe(
    '`alerts acknowledge`, and `alerts --follow` for each change',
  ),
  'alert-silence': documentOf('alert-silence', api['alerts.silence'].output.shape).describe(
    '`alerts silence`, `alerts unsilence`',
  ),
  'alert-rules': documentOf('alert-rules', api['alerts.rules'].output.shape).describe(
    '`alerts rules`, `alerts apply`, `alerts restore`, `alerts adopt`',
  ),
  'alert-source': documentOf('alert-source', api['alerts.source'].output.shape).describe('`alerts rules --source`'),
  'alert-test': documentOf('alert-test', {
    ...api['alerts.notify'].output.shape,
    ...api['alerts.deliveries'].output.shape,
  }).describe('`alerts test`'),
} as const;
