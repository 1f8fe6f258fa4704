// A fixed number of seeds in an ordinary run, and as many as there is time for under `pnpm test:properties`.
import { type Seeded, seeded } from '../differential/seeded.ts'

/** A failure names its seed. */
export async function forSeeds(check: (random: Seeded, seed: number) => Promise<void>, count = 1): Promise<void> {
  const first = Number(process.env['KUBEWIRE_SEED'] ?? 1)
  const endMs = Date.now() + 1000 * Number(process.env['KUBEWIRE_FUZZ_SECONDS'] ?? 0)
  let seed = first
  do {
    await check(seeded(seed), seed).catch((cause: unknown) => {
      throw new Error(`seed ${seed} fails`, { cause })
    })
    seed++
  } while (seed < first + count || Date.now() < endMs)
  if (seed > first + count) console.log(`seeds ${first} to ${seed - 1} hold`)
}
