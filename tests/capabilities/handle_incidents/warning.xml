<?xml version = '1.0' encoding = 'ISO-8859-1'?>
<?xml-stylesheet href='warning.xsl' type='text/xsl'?>
<c:alert xmlns:c="urn:oasis:names:tc:emergency:cap:1.2">
  <c:identifier>NAME</c:identifier>
  <c:sender>https://weather.example/office/</c:sender>
  <c:sent>2020-01-01T00:00:00-00:00</c:sent>
  <c:status>Actual</c:status>
  <c:msgType>Alert</c:msgType>
  <c:scope>Public</c:scope>
  <c:references/> <!-- Empty elements and trailing commas occur in real messages. -->
  <c:info>
    <c:language>fr-CH</c:language>
    <c:event>Orage</c:event>
    <c:severity>Moderate</c:severity>
    <c:area><c:areaDesc>Seeburg</c:areaDesc></c:area>
  </c:info>
  <c:info>
    <c:event>Storm</c:event>
    <c:severity>Moderate</c:severity>
    <c:headline>Storm
      NAME</c:headline>
    <c:instruction><![CDATA[Stay <inside>]]> &amp; avoid Zürich&#33;</c:instruction>
    <c:area>
      <c:areaDesc>Seeburg</c:areaDesc>
      <c:polygon></c:polygon>
      <c:polygon>+47.1,8.1 47.2,8.1, 47.2,8.3 47.10,8.1</c:polygon>
      <c:geocode><c:valueName>CELL</c:valueName><c:value>X17</c:value></c:geocode>
    </c:area>
  </c:info>
  <Signature xmlns="http://www.w3.org/2000/09/xmldsig#"><SignedInfo/></Signature>
</c:alert>
