import { documentOf } from '#agent/platform/documents/shared.ts';
import { nodeInterfaces } from './public/schemas.ts';

export const documents = {
  'node-interfaces': documentOf('node-interfaces', nodeInterfaces.shape).describe('`node interfaces`'),
};
