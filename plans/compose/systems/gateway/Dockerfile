FROM planc.invalid/node
COPY gateway.js /
CMD ["node", "/gateway.js"]
