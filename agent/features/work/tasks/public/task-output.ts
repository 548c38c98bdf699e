import type { JsonOf } from '#agent/platform/documents/shared.ts';
import type { taskOutput } from './outputs.ts';

export type TaskOutput = JsonOf<typeof taskOutput>;
