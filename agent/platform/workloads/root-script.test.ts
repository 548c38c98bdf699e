import { existsSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { runAsRoot, streamAsRoot } from './root-script.ts';

// Where the test machine runs systemd, the scripts would otherwise become its units.
vi.mock('node:fs', async (original) => {
  const fs = await original();
  return { ...fs, existsSync: (path) => path !== '/run/systemd/system' && fs.existsSync(path) };
});

const run = (script, ...words) => runAsRoot({ script, words });

test('consecutive scripts share a shell, and nothing else', async () => {
  const shell = await run('cd /tmp; x=1; export x; echo $PPID');
  expect(await run('echo $PPID')).toBe(shell);
  expect(await run('printf %s "$PWD ${x:-unset}"; cat')).toBe('/ unset');
});

test('arguments stay text', async () => {
  const words = ["it's", '$(echo no) `no` $HOME', 'two\nlines\n', '', '\\', '} %s ü'];
  expect(await run('printf "[%s]" "$@"', ...words)).toBe(words.map((word) => `[${word}]`).join(''));
  await expect(run('true', 'a\0b')).rejects.toThrow('NUL');
});

test('binary output arrives whole, also beside another script', async () => {
  const read = async (bytes) =>
    Buffer.concat(await Array.fromAsync(streamAsRoot({ script: 'head -c "$1" /dev/zero', words: [String(bytes)] })));
  const sizes = [0, 1, 65_536 - 40, 3_000_001];
  for (const [index, output] of (await Promise.all(sizes.map(read))).entries())
    expect(output.equals(Buffer.alloc(sizes[index]))).toBe(true);
});

test('a failure gives the end of standard error, or the exit code', async () => {
  await expect(run('echo one >&2; echo 100%s >&2; false; echo no')).rejects.toThrow(/^one; 100%s$/);
  await expect(run('exit 3')).rejects.toThrow('a script exited with code 3');
  expect(await run('echo warning >&2; echo done')).toBe('done\n');
});

test('a script whose shell is killed fails, and a killed idle shell is replaced', async () => {
  await expect(run('kill -9 $PPID')).rejects.toThrow('killed');
  const shell = Number(await run('echo $PPID'));
  process.kill(shell, 'SIGKILL');
  expect(Number(await run('echo $PPID'))).not.toBe(shell);
});

test('leaving the loop stops the script', async () => {
  let pid = 0;
  for await (const piece of streamAsRoot({ script: 'printf "%-100s" $$; exec sleep 60', words: [] })) {
    pid = Number.parseInt(String(piece), 10);
    break;
  }
  expect(pid).toBeGreaterThan(0);
  await expect.poll(() => existsSync(`/proc/${pid}/fd/1`)).toBe(false);
});

test('a script reads its input, and fails with it', async () => {
  async function* input(error) {
    yield Buffer.from('text');
    if (error !== undefined) throw error;
  }
  expect(await runAsRoot({ script: 'cat', words: [], input: input() })).toBe('text');
  for (const script of ['cat', 'cat; false'])
    await expect(runAsRoot({ script, words: [], input: input(new Error('cut off')) })).rejects.toThrow('cut off');
});
