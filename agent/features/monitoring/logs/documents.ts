import { documentOf } from '#agent/platform/documents/shared.ts';
import { contract } from './contract.ts';

const { api } = contract;
const [line, unreachable] = api['logs.follow'].output.options;

export const documents = {
  logs: documentOf('logs', api['logs.search'].output.shape).describe('`logs`'),
  'log-line': documentOf('log-line', line.shape).describe('`logs --follow`, for each line'),
  'log-unreachable': documentOf('log-unreachable', unreachable.shape).describe(
    '`logs --follow`, when a node stops answering',
  ),
  'unit-line': documentOf('unit-line', api['logs.unit'].output.shape).describe('`logs --unit`, for each line'),
  timeline: documentOf('timeline', api['logs.timeline'].output.shape).describe('`timeline`'),
  trace: documentOf('trace', api['logs.trace'].output.shape).describe('`trace`'),
} as const;
