import { example, type Examples } from '../example.ts';

const shell = { rows: 24, columns: 80, term: 'xterm', command: ['true'], isPiped: true };
/** The metrics endpoint's. */
const port = 9100;

export const api: Examples = {
  'terminal.open': example({ node: 'a', ...shell }, { body: [] }),
  'terminal.forward': example({ node: 'a', port }, { body: [], isEndless: true }),
  'terminal.probe': { node: 'a', port },
};

export const peer: Examples = {
  'terminal.probe': { port },
  'terminal.shell': example(shell, { body: [] }),
  'terminal.connect': example({ port }, { body: [], isEndless: true }),
};
