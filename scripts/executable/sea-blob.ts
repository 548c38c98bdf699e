/**
 * Builds the blob that `node --experimental-sea-config` would write for a program without assets, for systems that
 * cannot run the pinned Node. A test compares the two.
 */
const MAGIC = 0x143da20;
const DISABLE_WARNING = 1 << 0;
const INCLUDE_EXEC_ARGV = 1 << 4;
const NO_EXEC_ARGV_EXTENSION = 0;
const COMMON_JS = 0;

function size(count: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(count));
  return bytes;
}

const sized = (text: string): Buffer => Buffer.concat([size(Buffer.byteLength(text)), Buffer.from(text)]);

export interface SeaSettings extends Record<string, unknown> {
  readonly main: string;
  readonly execArgv: readonly string[];
}

export function seaBlob({ main, execArgv }: SeaSettings, code: string): Buffer {
  const header = Buffer.alloc(10);
  header.writeUInt32LE(MAGIC, 0);
  header.writeUInt32LE(DISABLE_WARNING | INCLUDE_EXEC_ARGV, 4);
  header.writeUInt8(NO_EXEC_ARGV_EXTENSION, 8);
  header.writeUInt8(COMMON_JS, 9);
  return Buffer.concat([header, sized(main), sized(code), size(execArgv.length), ...execArgv.map(sized)]);
}
