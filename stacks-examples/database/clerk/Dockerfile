FROM postgres:15
COPY write.sh /write.sh
ENTRYPOINT ["sh", "/write.sh"]
