/** The arguments of `agent-push`: the release to install, for any processor type. */
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';

const CHARACTERS_MAX = 64;

/** A build of the agent; equal sources give equal builds for every processor. */
export interface PushedRelease {
  readonly version: string;
  readonly build: string;
}

/** Encodes the arguments of `agent-push` as the MessagePack array [version, build]. */
export function writePushArgs({ version, build }: PushedRelease): Uint8Array {
  const writer = new RmpWriter(64);
  writer.arrayHead(2);
  writer.str(version);
  writer.str(build);
  return writer.copy();
}

/** Decodes the arguments of `agent-push`. Returns undefined if they are malformed. */
export function readPushArgs(args: Uint8Array): PushedRelease | undefined {
  const reader = new RmpReader(args);
  if (reader.arrayHead() !== 2) return undefined;
  const version = reader.str(CHARACTERS_MAX);
  const build = reader.str(CHARACTERS_MAX);
  return version === undefined || build === undefined || !reader.atEnd ? undefined : { version, build };
}
