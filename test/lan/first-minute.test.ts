import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runCommand } from './lab/command.ts';
import { record } from './lab/report.ts';

const SCRIPTS = join(import.meta.dirname, '../../scripts');
const pis = ['pi-kitchen', 'pi-attic', 'pi-shed', 'pi-garage'];

test(
  'npm start: a normal user provisions four Pis, deploys an app that survives a bad update, a power cut and the loss of every node',
  { timeout: 600_000 },
  async () => {
    const demonstration = [
      process.execPath,
      join(SCRIPTS, 'lab-shell.ts'),
      '--',
      process.execPath,
      join(SCRIPTS, 'start/demonstration.ts'),
    ];
    const { code, stdout, elapsedMs } = await runCommand(['sh', '-c', 'exec "$@" 2>&1', 'sh', ...demonstration], {
      timeoutMs: 590_000,
    });
    process.stdout.write(stdout);
    record({ useCase: 'START', what: 'the demonstration after the build', measuredMs: elapsedMs, promisedMs: 60_000 });
    expect(code).toBe(0);
    const outputOf = (command: string) => stdout.split(/^admin@/m).find((part) => part.startsWith(command));

    expect(outputOf('laptop$ provision')).toMatch(/foreign mesh +next-door/);
    expect(outputOf('laptop$ provision')).toMatch(/unreachable +locked-box/);
    for (const name of pis) {
      expect(outputOf('laptop$ provision')).toMatch(new RegExp(`^${name} +\\S+ +joined`, 'm'));
      expect(outputOf('laptop$ robonet run')).toMatch(new RegExp(`^${name}$`, 'm'));
      expect(outputOf('laptop$ robonet do')).toContain(name);
      expect(outputOf('pi-kitchen$ robonet status')).toMatch(new RegExp(`^${name} +online`, 'm'));
    }
    const stepOf = (title) => stdout.split(/^\d+ {2}(?=[A-Z])/m).find((part) => part.startsWith(title));
    expect(stepOf('Deploying a bad update')).toMatch(/exited with code 1[^]*Written before the power cut/);
    expect(stepOf('Losing every node')).toContain('Written before the power cut');
    expect(outputOf('laptop$ robonet app up')).toContain('http://feeds.local');
    const [, failover, readBack] = /answers again (\S+) s after the power cut.\n.*\n(.*)/.exec(stdout) ?? [];
    expect(readBack).toContain('Written before the power cut');
    record({
      useCase: 'START',
      what: 'the app answers after a power cut',
      measuredMs: failover * 1_000,
      promisedMs: 25_000,
    });
    expect(outputOf('pi-kitchen$ robonet kv put')).toMatch(/revision/);
    expect(outputOf('pi-kitchen$ robonet status')).toMatch(/5 nodes, 4 online; leader pi-/);
    expect(outputOf('pi-kitchen$ robonet status')).not.toMatch(/sentinel/i);
    expect(stdout.split('\n').length).toBeLessThanOrEqual(150);
  },
);
