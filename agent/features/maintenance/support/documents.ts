import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';

export const documents = {
  'doctor-bundle': documentOf('doctor-bundle', {
    file: z.string(),
    bytes: z.number(),
    missing: z.array(z.string()).describe('titles of the sections that could not be collected'),
  }).describe('`doctor bundle`'),
};
