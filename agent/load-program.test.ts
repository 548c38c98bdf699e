import { expect, test } from 'vitest';
import { FREQUENT_COMMANDS, loadProgram } from './load-program.ts';
import { robonetProgram } from './program.ts';

const declared = (program, name) =>
  JSON.stringify({ ...program, verbs: program.verbs.filter((verb) => verb.name === name) });

test.each([...FREQUENT_COMMANDS.keys()])('%s is the same command when it is loaded alone', async (name) => {
  const alone = await loadProgram(name);
  expect(alone.verbs.map((verb) => verb.name)).toContain(name);
  expect(alone.verbs.length).toBeLessThan(robonetProgram.verbs.length / 4);
  expect(declared(alone, name)).toBe(declared(robonetProgram, name));
});

test.each([undefined, '--help', 'help', 'nodes', 'constructor'])('%s loads the whole program', async (word) => {
  expect(await loadProgram(word)).toBe(robonetProgram);
});
