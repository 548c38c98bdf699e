/** A model in GGUF format that answers everything with one sentence, a token for each word. */

const WIDTH = 64;
const TYPE = { uint32: 4, int32: 5, float32: 6, string: 8, array: 9 };
const TOKEN = { normal: 1, unknown: 2, control: 3, byte: 6 };
const END_OF_TEXT = 2;
const ALIGNMENT = 32;

const u32 = (value: number): Buffer => Buffer.from(Uint32Array.of(value).buffer);
const u64 = (value: number): Buffer => Buffer.from(BigUint64Array.of(BigInt(value)).buffer);
const f32 = (value: number): Buffer => Buffer.from(Float32Array.of(value).buffer);
const text = (value: string): Buffer => Buffer.concat([u64(Buffer.byteLength(value)), Buffer.from(value)]);
const list = (type: number, items: readonly Buffer[]): Buffer[] => [
  u32(TYPE.array),
  u32(type),
  u64(items.length),
  ...items,
];

/** The sentence has fewer than 64 words, none of them twice. */
export function tinyModel(sentence: string): Buffer {
  const words = sentence.match(/ ?[^ ]+/g) ?? [];
  const bytes = Array.from({ length: 256 }, (_, byte) => `<0x${byte.toString(16).toUpperCase().padStart(2, '0')}>`);
  const tokens = ['<unk>', '<s>', '</s>', ...bytes, '▁', ...words];
  const kinds = [
    TOKEN.unknown,
    TOKEN.control,
    TOKEN.control,
    ...bytes.map(() => TOKEN.byte),
    TOKEN.normal,
    ...words.map(() => TOKEN.normal),
  ];
  const firstWord = tokens.length - words.length;
  const sizes = {
    context_length: 32_768,
    embedding_length: WIDTH,
    block_count: 1,
    feed_forward_length: WIDTH,
    'attention.head_count': 1,
  };
  const metadata = [
    ['general.architecture', [u32(TYPE.string), text('llama')]] as const,
    ...Object.entries(sizes).map(([name, value]) => [`llama.${name}`, [u32(TYPE.uint32), u32(value)]] as const),
    ['llama.attention.layer_norm_rms_epsilon', [u32(TYPE.float32), f32(1e-5)]] as const,
    ['tokenizer.ggml.model', [u32(TYPE.string), text('llama')]] as const,
    ['tokenizer.ggml.tokens', list(TYPE.string, tokens.map(text))] as const,
    [
      'tokenizer.ggml.scores',
      list(
        TYPE.float32,
        tokens.map(() => f32(0)),
      ),
    ] as const,
    ['tokenizer.ggml.token_type', list(TYPE.int32, kinds.map(u32))] as const,
  ];
  // The one layer is all zeros, so each token alone selects the next one.
  const embedding = new Float32Array(WIDTH * tokens.length);
  const output = new Float32Array(WIDTH * tokens.length);
  for (const token of tokens.keys()) embedding[token * WIDTH + Math.max(0, token - firstWord + 1)] = 1;
  for (let position = 0; position <= words.length; position += 1)
    output[(position < words.length ? firstWord + position : END_OF_TEXT) * WIDTH + position] = 5;
  const tensors = [
    { name: 'token_embd', shape: [WIDTH, tokens.length], values: embedding },
    { name: 'output', shape: [WIDTH, tokens.length], values: output },
    ...['output_norm', 'blk.0.attn_norm', 'blk.0.ffn_norm'].map((name) => ({
      name,
      shape: [WIDTH],
      values: new Float32Array(WIDTH).fill(1),
    })),
    ...['attn_q', 'attn_k', 'attn_v', 'attn_output', 'ffn_gate', 'ffn_up', 'ffn_down'].map((name) => ({
      name: `blk.0.${name}`,
      shape: [WIDTH, WIDTH],
      values: new Float32Array(WIDTH * WIDTH),
    })),
  ];
  const offsetOf = (index: number): number =>
    tensors.slice(0, index).reduce((sum, { values }) => sum + values.byteLength, 0);
  const header = Buffer.concat([
    ...[Buffer.from('GGUF'), u32(3), u64(tensors.length), u64(metadata.length)],
    ...metadata.flatMap(([key, value]) => [text(key), ...value]),
    ...tensors.flatMap(({ name, shape }, index) => [
      text(`${name}.weight`),
      u32(shape.length),
      ...shape.map(u64),
      u32(0),
      u64(offsetOf(index)),
    ]),
  ]);
  return Buffer.concat([
    header,
    Buffer.alloc(-header.length & (ALIGNMENT - 1)),
    ...tensors.map(({ values }) => Buffer.from(values.buffer)),
  ]);
}
