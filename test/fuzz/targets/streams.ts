/** Targets of streams between members: their segments, and the framing of what they carry. */
import { type Datagram, frameOf, FrameReader } from '#agent/features/deploy/services/replicas/relay-datagrams.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { blockHeader, BlockReader, BULK_REQUEST_CODEC, BULK_RESPONSE_CODEC } from '#mesh/streams/bulk.ts';
import { Multiplexer } from '#mesh/streams/multiplexer.ts';
import { endOf, SEGMENT, SEGMENT_CODEC } from '#mesh/streams/segment.ts';
import type { FuzzTarget } from '#scripts/fuzz/target.ts';
import { promise, sameBytes } from '../promises.ts';

function conversation(): Uint8Array {
  const all = new RmpWriter();
  let offset = 0;
  for (const kind of [SEGMENT.MESSAGE, SEGMENT.MESSAGE, SEGMENT.END, SEGMENT.CREDIT, SEGMENT.CANCEL]) {
    const segment = { stream: 1, kind, offset, received: offset, limit: 40_000, data: Uint8Array.of(1, 2) };
    const one = new RmpWriter();
    SEGMENT_CODEC.write(one, segment);
    all.bin(one.written());
    offset = endOf(segment);
  }
  return all.copy();
}

const segments: FuzzTarget = {
  name: 'stream-segments',
  promise: 'an echo server never sends more data than it received',
  bytesMax: 2_048,
  seeds: () => [conversation()],
  run: (input) => {
    const server = new Multiplexer(0);
    let balance = 0;
    for (const reader = new RmpReader(input); !reader.atEnd;) {
      const segment = SEGMENT_CODEC.read(new RmpReader(reader.bin() ?? new Uint8Array(0)));
      if (segment === undefined) return false;
      balance += segment.data.length;
      server.receive('client', 'read', segment, 0);
      for (const stream of server.takeChanged())
        for (let message = server.read(stream); message; message = server.read(stream)) server.write(stream, message);
      for (const sent of server.poll(0)) balance -= sent.segment.data.length;
      promise(balance >= 0, 'data was duplicated');
    }
    return true;
  },
};

function bulkRequest(): Uint8Array {
  const writer = new RmpWriter();
  BULK_REQUEST_CODEC.write(writer, { aes: true, sha256: false, id: new Uint8Array(16), key: new Uint8Array(32) });
  return writer.copy();
}

const bulk: FuzzTarget = {
  name: 'bulk-channel',
  promise: 'each block is exactly the bytes after its length, however they arrive',
  bytesMax: 512,
  seeds: () => [bulkRequest(), Uint8Array.of(0, 0, 0, 2, 7, 8, 0, 0, 0, 1, 9)],
  run: (input) => {
    if ([BULK_REQUEST_CODEC, BULK_RESPONSE_CODEC].some((codec) => codec.read(new RmpReader(input)))) return true;
    const reader = new BlockReader((length) => new Uint8Array(length));
    const framed: number[] = [];
    for (let at = 0; at < input.length;) {
      const piece = input.subarray(at, at + Math.min(reader.space().length, 1 + (input.length % 7)));
      reader.space().set(piece);
      at += piece.length;
      const block = reader.advance(piece.length);
      if (block === 'invalid') return false;
      if (block !== undefined) framed.push(...blockHeader(block), ...block);
    }
    promise(
      framed.every((byte, at) => byte === input[at]),
      'a block differs from the input',
    );
    return framed.length > 0;
  },
};

const relayedDatagrams: FuzzTarget = {
  name: 'relayed-datagrams',
  promise: 'the datagrams are exactly the complete frames of the stream, however it arrives',
  bytesMax: 1_024,
  seeds: () => [
    Buffer.concat([0, 3, 300].map((length) => frameOf({ flow: '127.1.2.3', payload: Buffer.alloc(length, 7) }))),
    Uint8Array.of(127, 1, 2, 3, 255, 255, 7),
  ],
  run: (input) => {
    const reader = new FrameReader();
    const datagrams: Datagram[] = [];
    const size = 1 + (input.length % 13);
    for (let at = 0; at < input.length; at += size) datagrams.push(...reader.read(input.subarray(at, at + size)));
    const framed = Buffer.concat(datagrams.map(frameOf));
    sameBytes(framed, input.subarray(0, framed.length), 'a datagram differs from the input');
    const rest = Buffer.from(input.subarray(framed.length));
    promise(rest.length < 6 || rest.length < 6 + rest.readUInt16BE(4), 'a complete frame was held back');
    return datagrams.length > 0;
  },
};

export const streamTargets: readonly FuzzTarget[] = [segments, bulk, relayedDatagrams];
