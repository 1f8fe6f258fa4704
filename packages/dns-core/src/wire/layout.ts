// The fixed sizes, offsets and bit masks of a DNS message (RFC 1035 §4.1), for the encoders and decoders.

export const headerBytes = 12

// The offsets of the header's 16-bit fields, which follow the message ID.
export const flagsOffset = 2
export const questionCountOffset = 4
export const answerCountOffset = 6
export const authorityCountOffset = 8
export const additionalCountOffset = 10

// The parts of the flags field. AD and CD are from RFC 4035.
export const qrFlag = 0x8000
export const opcodeMask = 0x7800
export const opcodeShift = 11
export const aaFlag = 0x400
export const tcFlag = 0x200
export const rdFlag = 0x100
export const raFlag = 0x80
export const adFlag = 0x20
export const cdFlag = 0x10
export const rcodeMask = 0xf

export const maxLabelBytes = 63
export const maxNameBytes = 255
/** The two high bits that mark a 16-bit value as a compression pointer. The other bits are an offset. */
export const pointerTag = 0xc000

/** The type and class, which follow the name of a question. */
export const typeAndClassBytes = 4
/** The type, class, TTL and data length, which follow the name of a record. */
export const recordFieldsBytes = 10

/** An OPT record without options (RFC 6891 §6.1.2). */
export const emptyOptBytes = 11
/** The DNSSEC OK bit in the flags of an OPT record (RFC 3225). */
export const doFlag = 0x8000
