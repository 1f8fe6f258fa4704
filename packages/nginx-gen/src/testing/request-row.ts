// The types of the rows that `describeRequests` takes.

import type { SimulatedRequest } from '../simulate/request.ts'

/**
 * The expected result of a request: `backend NAME` for an upstream, `backend NAME /path` to also check the path that
 * the backend gets, a status such as `404`, or a redirect with its exact target, such as `301 https://…`.
 */
export type ExpectedAnswer = string

/** One test: the request (`GET shop.example.org/tea`), the expected result, and the test's name. */
export type RequestRow = readonly [request: string | SimulatedRequest, answer: ExpectedAnswer, title: string]
