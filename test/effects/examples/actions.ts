import { example, type Examples } from '../example.ts';

export const api: Examples = {
  act: example({ action: 'shutdown', on: ['c'] }, { isLast: true }),
};
