// Source: cloudfoundry/bosh director lib/bosh/director/errors.rb.

/** A request that the director refuses at once, without a task. */
export class RequestError extends Error {
  constructor(
    readonly status: number,
    readonly code: number,
    description: string,
  ) {
    super(description);
  }
}
