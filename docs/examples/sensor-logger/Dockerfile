FROM busybox:1.37
COPY logger.sh /logger.sh
CMD ["sh", "/logger.sh"]
