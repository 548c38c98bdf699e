/** Runs the asynchronous file calls on the synchronous ones, because Node's thread pool ends them in any order. */
import fs from 'node:fs';
import { promisify } from 'node:util';
import { FILE_CALLS } from './files.ts';
import { sleep } from './time.ts';

const SYNC_MS = 3;
/** Node's default for a stream. */
const READ_BYTES = 65_536;

async function call(name: string, ...input: unknown[]) {
  if (name === 'fsync' || name === 'fdatasync') await sleep(SYNC_MS);
  return fs[`${name}Sync`](...input);
}

async function collected(content) {
  const isWhole = typeof content === 'string' || ArrayBuffer.isView(content);
  return isWhole ? content : Buffer.concat(await Array.fromAsync(content, (piece) => Buffer.from(piece)));
}

async function openHandle(...input: unknown[]) {
  const fd = await call('open', ...input);
  let closed: Promise<void> | undefined;
  const close = (): Promise<void> => {
    closed ??= call('close', fd);
    return closed;
  };
  const streamOptions = () => {
    const { read, write, writev, fsync } = fs;
    return { fd, fs: { read, write, writev, fsync, close: (_fd, done) => close().then(done, done) } };
  };
  return {
    fd,
    close,
    [Symbol.asyncDispose]: close,
    read: async (buffer, ...rest) => ({ buffer, bytesRead: await call('read', fd, buffer, ...rest) }),
    write: async (buffer, ...rest) => ({ buffer, bytesWritten: await call('write', fd, buffer, ...rest) }),
    writev: async (buffers, ...rest) => ({ buffers, bytesWritten: await call('writev', fd, buffers, ...rest) }),
    readFile: (options) => call('readFile', fd, options),
    writeFile: async (content, options) => call('writeFile', fd, await collected(content), options),
    appendFile: (content, options) => call('appendFile', fd, content, options),
    stat: (options) => call('fstat', fd, options),
    chmod: (mode) => call('fchmod', fd, mode),
    truncate: (length) => call('ftruncate', fd, length),
    sync: () => call('fsync', fd),
    datasync: () => call('fdatasync', fd),
    createReadStream: (options) => {
      // A stream allocates this much for each read, and most files here are tiny.
      const highWaterMark = Math.min(options?.highWaterMark ?? READ_BYTES, fs.fstatSync(fd).size + 1);
      return fs.createReadStream('', { ...options, highWaterMark, ...streamOptions() });
    },
    createWriteStream: (options) => fs.createWriteStream('', { ...options, ...streamOptions() }),
  };
}

export function installAsyncFiles(): void {
  for (const name of FILE_CALLS) {
    if (name in fs.promises) fs.promises[name] = (...input) => call(name, ...input);
    fs[name] = (...input) => {
      const done = input.pop();
      void call(name, ...input).then((result) => done(null, result, input[1]), done);
    };
  }
  fs.read[promisify.custom] = async (...input) => ({ bytesRead: await call('read', ...input), buffer: input[1] });
  Object.assign(fs.promises, {
    open: openHandle,
    writeFile: async (path, content, options) => call('writeFile', path, await collected(content), options),
    opendir: (path) => call('readdir', path, { withFileTypes: true }),
  });
}
