// A self-signed certificate and key for tea.example and *.tea.example. They are used only in tests, so the key is not
// secret.

export const pem: { readonly certificate: string; readonly key: string } = {
  certificate: `-----BEGIN CERTIFICATE-----
MIIBqzCCAVCgAwIBAgIUa3tWqYx9Q1FZVMBZ1lYBdz1x2BkwCgYIKoZIzj0EAwIw
FjEUMBIGA1UEAwwLdGVhLmV4YW1wbGUwIBcNMjYxMjI3MDQyMDE4WhgPMjEyNjEy
MDMwNDIwMThaMBYxFDASBgNVBAMMC3RlYS5leGFtcGxlMFkwEwYHKoZIzj0CAQYI
KoZIzj0DAQcDQgAEPNzmGaZYBRQ5b5b8fjbAQ5CzcimShWA1/JgB9/UUl2yGfxoH
J1MmmfvM4SCZJQvnF7Hws7Fqs4jJ3yowuYS8MqN6MHgwHQYDVR0OBBYEFM8qnLEE
pA/KZxpH34yt6+53YmdDMB8GA1UdIwQYMBaAFM8qnLEEpA/KZxpH34yt6+53YmdD
MA8GA1UdEwEB/wQFMAMBAf8wJQYDVR0RBB4wHIILdGVhLmV4YW1wbGWCDSoudGVh
LmV4YW1wbGUwCgYIKoZIzj0EAwIDSQAwRgIhAJaQwIdaz9tfcAet9/K/t4Qvsbi8
vRkIGxw/sXp/9GA8AiEA26elWGt8byJLb8fVBHlCOjk6jwxhqDiW/m/1Xii3iiE=
-----END CERTIFICATE-----
`,
  key: `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgqMIIk/n3gJ7oV1Jz
pP7B6MbBoDtRFWA8Js7zCIlDvnihRANCAAQ83OYZplgFFDlvlvx+NsBDkLNyKZKF
YDX8mAH39RSXbIZ/GgcnUyaZ+8zhIJklC+cXsfCzsWqziMnfKjC5hLwy
-----END PRIVATE KEY-----
`,
}
