# The backend and the client of the scenarios. Node runs TypeScript directly.
FROM node:26-trixie-slim
COPY backend-child.ts /backend.mts
COPY traffic-child.ts /traffic.mts
ENTRYPOINT ["node", "/backend.mts"]
