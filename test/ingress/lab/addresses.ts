/** The backend of each namespace answers with the namespace's name. */
export const addresses = { victim: '192.0.2.1', tenant: '192.0.2.2' }
