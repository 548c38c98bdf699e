import { expect, it } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { expectToRun } from './foreign.ts';

const [own, foreign] = process.arch === 'x64' ? (['amd64', 'arm64'] as const) : (['arm64', 'amd64'] as const);
const failing = (code: 'RN-PROV-071' | 'RN-PROV-072') => () => Promise.reject(new Fault(code, 'no'));

it('asks nothing for the processor that is here', async () => {
  await expectToRun(own, failing('RN-PROV-072'));
});

it("reports that the machine cannot run another architecture's programs, and passes other errors on", async () => {
  await expect(expectToRun(foreign, failing('RN-PROV-072'))).rejects.toThrow(
    `this machine cannot run ${foreign} programs`,
  );
  await expect(expectToRun(foreign, failing('RN-PROV-071'))).rejects.toThrow('no');
  await expectToRun(foreign, () => Promise.resolve(`${foreign}: ok`));
});
