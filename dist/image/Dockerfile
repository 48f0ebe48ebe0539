# The static programs on top of BASE, which is empty by default. `make image` lays out the context.
ARG BASE=scratch
FROM ${BASE}
COPY files/ /
# 999 is the user's number in Valkey's own image, so volumes can move between the two.
COPY --chown=999:999 volume/ /
# As in that image, the entrypoint starts as root, gives /data to the user valkey and then runs the server as that user.
USER 0:0
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
WORKDIR /data
VOLUME /data
EXPOSE 6379
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s CMD ["entrypoint", "healthcheck"]
ENTRYPOINT ["entrypoint"]
CMD ["valkey-server"]
# The forms of the image differ only from here on, and share the layers above.
ARG TOOLS=none
COPY ${TOOLS}/ /
ARG MODULES=
ENV VALKEY_MODULES=${MODULES}
